/** Compares the ACL users of all nodes, and copies those of one node to the others. */

import { nameOfNode } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Setup } from '../../cluster/settings/setup.ts';
import { uncopiedLines } from '../../cluster/settings/setup.ts';
import { diffUsers, namesIn } from '../../cluster/settings/setup-diff.ts';
import type { SeededOptions } from '../../context/options.ts';
import { advice } from '../../core/advice.ts';
import { listOf } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { outsiderWarnings, refuseSecondCluster } from '../../engine/listed-outsiders.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { membersOf, withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, note, type TribEvent, unchanged, warning } from '../../events/events.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { nodeNamed } from '../../survey/named-node.ts';
import { partsForUsers, requireSetups, surveySetups } from '../../survey/setups.ts';
import { survey } from '../../survey/survey.ts';
import { leftOut, type OutageOptions, refuseDenied } from '../config/outage.ts';
import { planAclSync, type UsersRequest } from './plan.ts';

export interface AclSyncOptions extends SeededOptions, UsersRequest, OutageOptions {
  /** The node whose users are copied: its address, its ID or the start of that. */
  readonly from: string;
}

/** Ends with a "finished" event; `ok` if every node answers and no user differs. */
export function aclDiff(options: SeededOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* ({ pool, elapsedMs }) {
    const topology = await survey(pool, options.seeds, { reportDenied: true });
    refuseSecondCluster(topology);
    yield* outsiderWarnings(topology);
    const { nodes } = topology;
    const { setups, unknown } = await surveySetups(pool, nodes, {
      users: true,
      categories: true,
      optional: ['categories'],
    });
    const differences = diffUsers(setups);
    yield { type: 'users-compared', compared: setups.length, differences, unknown };
    refuseDenied(nodes);
    yield finishedWithoutMoves('acl-diff', differences.length + unknown.length === 0, elapsedMs());
  });
}

/** Ends with a "finished" event, without `ok` if a node has refused and the changes were undone. Throws a TribError. */
export function aclSync(options: AclSyncOptions): AsyncGenerator<TribEvent, void> {
  const client = { ...options.client, createsUsers: true };
  return withContext({ ...membersOf(options), client }, async function* (context) {
    const topology = await survey(context.pool, options.seeds, { reportDenied: true });
    yield { type: 'surveyed', topology };
    const from = await nodeNamed(context, topology, options.from);
    const reached = topology.nodes.filter(
      ({ id, view }) => view !== undefined || id === from.id || !options.skipUnreachable,
    );
    const setups = await requireSetups(context.pool, reached, partsForUsers);
    const source = setups.find(({ node }) => node.id === from.id) as Setup;
    if (!options.prune) yield* keptNotes(setups, source);
    for (const message of uncopiedLines(source)) yield warning(message);
    const plan = planAclSync(topology, setups, source, options);
    const finished = plan.steps.length > 0 ? yield* runPlan(plan, topology, context) : undefined;
    const flags = (['prune', 'rewrite'] as const).flatMap((flag) => (options[flag] ? `--${flag}` : []));
    if (finished?.ok !== false)
      yield* leftOut(
        topology.nodes,
        advice`trib acl sync ${seedsOf(topology)} --from ${nameOfNode(from)} ${flags}`,
      );
    const every = reached.length < topology.nodes.length ? 'Every other node' : 'Every node';
    if (finished !== undefined) yield finished;
    else yield* unchanged('acl-sync', say`${every} has the users of ${mention(from)}.`, context.elapsedMs());
  });
}

function* keptNotes(setups: readonly Setup[], source: Setup): Generator<TribEvent> {
  for (const noun of ['user', 'role'] as const) {
    const kept = namesIn(setups, `${noun}s`).filter((name) => !source[`${noun}s`].has(name));
    if (kept.length > 0)
      yield note(
        say`${mention(source.node)} lacks the ${listOf(noun, kept)}, which other nodes keep unless you add --prune.`,
      );
  }
}
