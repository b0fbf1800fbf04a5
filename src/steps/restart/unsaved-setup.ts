/** Checks that a node has returned from its restart with its users and its persistence. Either may have been set, but not saved. */

import { ifFailed } from '../../client/command.ts';
import { persistenceOf } from '../../cluster/checks/restart-risks.ts';
import { type ClusterNode, nameOfNode, nodeById } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { compareUsers, parseUsers, type Users } from '../../cluster/settings/acl-users.ts';
import { advice, asAlternative, asState } from '../../core/advice.ts';
import { listOf } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import type { Restart } from '../../plan/steps/restart.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { nameOfServer } from '../../protocol/text/server-replies.ts';
import type { Observer } from './observer.ts';

export interface NodeSetup {
  readonly node: ClusterNode;
  /** Undefined if ACL LIST is denied. */
  readonly users: Users | undefined;
}

/** A node that an earlier run has restarted, with the step that knows how it was before. */
interface Model extends NodeSetup {
  readonly step: Restart;
}

export async function askNodeSetup(node: ClusterNode, { pool }: Observer): Promise<NodeSetup> {
  const [lines] = await pool
    .at(node)
    .pipeline([['ACL', 'LIST']])
    .catch(ifFailed([]));
  return { node, users: Array.isArray(lines) ? parseUsers(lines.map(String)) : undefined };
}

/**
 * Throws a TribError ("failed") at the first node that differs. A restart is also how a changed file takes effect, so a
 * resumed run accepts a change that the restart of an earlier node has made too.
 */
export async function refuseOtherSetup(before: NodeSetup, observer: Observer): Promise<void> {
  const { topology, name, context } = observer;
  const now = await askNodeSetup(observer.node, observer);
  const [users, lacking] = [differingUsers(before, now), lostPersistence(before.node, now.node)];
  if (users.length === 0 && lacking === undefined) return;
  const { earlier } = context.restarts;
  const models = await Promise.all(
    earlier.flatMap((step) => {
      const node = nodeById(topology, step.node.id);
      return node ? [askNodeSetup(node, observer).then((setup): Model => ({ ...setup, step }))] : [];
    }),
  );
  const faults: { readonly text: string; readonly remedy: Text }[] = [];
  const seeds = seedsOf(topology);
  if (users.some((user) => !models.some((model) => showsChangeOf(user, model, before, now))))
    faults.push({
      text: `with other users than before (${listOf('user', users)})`,
      remedy: await remedyForUsers(before, observer),
    });
  const hasLostToo = ({ step, node }: Model): boolean =>
    step.hadPersistence === lacking?.setting[0] && persistenceOf(node) !== step.hadPersistence;
  if (lacking !== undefined && !models.some(hasLostToo))
    faults.push({
      text: `without its ${lacking.what}`,
      remedy: say`To turn that on again, and save it on all nodes: ${advice`trib config set ${seeds} ${lacking.setting} --rewrite --yes`}`,
    });
  if (faults.length === 0) return;
  throw new TribError(
    'failed',
    say`${mention(name)} has returned ${faults.map(({ text }) => text).join(', and ')}.`,
    {
      reason: 'data-at-risk',
      node: name,
      hint: [
        asState('No further node was restarted.'),
        ...faults.map(({ remedy }) => remedy),
        asAlternative(
          'If you have changed its files on purpose, just resume: that accepts this difference on all nodes.',
        ),
      ],
    },
  );
}

/** The former users can only be copied from a node that still has them. */
async function remedyForUsers(before: NodeSetup, observer: Observer): Promise<Text> {
  const { topology } = observer;
  const others = topology.nodes.filter(({ id, view }) => view && id !== before.node.id);
  const setups = await Promise.all(others.map((node) => askNodeSetup(node, observer)));
  const model = setups.find((one) => one.users && differingUsers(before, one).length === 0);
  if (model === undefined)
    return 'No other node has its former users. If they are needed, set them again with ACL SETUSER, and save them.';
  return say`To give it the former users, and save them on all nodes: ${advice`trib acl sync ${seedsOf(topology)} --from ${nameOfNode(model.node)} --prune --rewrite --yes`}`;
}

/** True if the restart of the model has done to this user what the present restart has. */
function showsChangeOf(user: string, model: Model, before: NodeSetup, now: NodeSetup): boolean {
  const has = ({ users }: NodeSetup): boolean => users?.get(user)?.includes('on') === true;
  const had = (model.step.hadUsers ?? ['default']).includes(user);
  return model.users !== undefined && had === has(before) && !differingUsers(model, now).includes(user);
}

function differingUsers(one: NodeSetup, other: NodeSetup): string[] {
  if (!one.users || !other.users || !one.node.view || !other.node.view) return [];
  const isSameVersion = nameOfServer(one.node.view) === nameOfServer(other.node.view);
  const both = [
    compareUsers(one.users, other.users, isSameVersion),
    compareUsers(other.users, one.users, isSameVersion),
  ];
  return [...new Set(both.flatMap(({ missing, different }) => [...missing, ...different]))].sort();
}

function lostPersistence(before: ClusterNode, now: ClusterNode) {
  const hasFile = ({ view }: ClusterNode): boolean => view?.info?.get('aof_enabled') === '1';
  if (hasFile(now) || now.view?.info === undefined) return undefined;
  if (hasFile(before)) return { what: 'append only file', setting: ['appendonly', 'yes'] };
  const [former, present] = [before, now].map(({ view }) => view?.settings?.get('save'));
  return former && present === '' ? { what: 'save points', setting: ['save', former] } : undefined;
}
