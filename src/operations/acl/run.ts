/** Compares the ACL users of all nodes, and copies those of one node to the others. */
import type { Setup } from '../../cluster/setup.ts';
import { diffUsers, namesIn } from '../../cluster/setup-diff.ts';
import { nameOfNode } from '../../cluster/topology.ts';
import { finishedWithoutMoves, note, type TribEvent, unchanged } from '../../context/events.ts';
import type { SeededOptions } from '../../context/options.ts';
import { listOf } from '../../core/counted.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { withContext } from '../../engine/with-context.ts';
import { nodeNamed } from '../../survey/named-node.ts';
import { partsForUsers, requireSetups, surveySetups } from '../../survey/setups.ts';
import { survey } from '../../survey/survey.ts';
import { planAclSync, type UsersRequest } from './plan.ts';

export interface AclSyncOptions extends SeededOptions, UsersRequest {
  /** The node whose users are copied: its address, its ID or the start of that. */
  readonly from: string;
}

/** Ends with a "finished" event; `ok` if every node answers and no user differs. */
export function aclDiff(options: SeededOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* ({ pool, elapsedMs }) {
    const { nodes } = await survey(pool, options.seeds);
    const { setups, unknown } = await surveySetups(pool, nodes, { users: true, categories: true });
    const differences = diffUsers(setups);
    yield { type: 'users-compared', compared: setups.length, differences, unknown };
    yield finishedWithoutMoves('acl-diff', differences.length + unknown.length === 0, elapsedMs());
  });
}

/** Ends with a "finished" event, without `ok` if a node has refused and the changes were undone. Throws a TribError. */
export function aclSync(options: AclSyncOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const topology = await survey(context.pool, options.seeds);
    yield { type: 'surveyed', topology };
    const from = await nodeNamed(context.pool, topology, options.from);
    const setups = await requireSetups(context.pool, topology.nodes, partsForUsers);
    const source = setups.find(({ node }) => node.id === from.id) as Setup;
    const kept = options.prune ? [] : namesIn(setups, 'users').filter((name) => !source.users.has(name));
    if (kept.length > 0)
      yield note(
        `${nameOfNode(from)} lacks the ${listOf('user', kept)}, which other nodes keep unless you add --prune.`,
      );
    const plan = planAclSync(topology, setups, source, options);
    if (plan.steps.length > 0) yield yield* runPlan(plan, topology, context);
    else
      yield* unchanged('acl-sync', `Every node has the users of ${nameOfNode(from)}.`, context.elapsedMs());
  });
}
