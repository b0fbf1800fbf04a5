/** Checks that a node has returned from its restart with its users and its persistence. Either may have been set, but not saved. */

import { ifFailed } from '../../client/command.ts';
import { type ClusterNode, nameOfNode, nodeById } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { compareUsers, parseUsers, type Users } from '../../cluster/settings/acl-users.ts';
import { advice, asAlternative, asState, say, type Text } from '../../core/advice.ts';
import { listOf } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { nameOfServer } from '../../protocol/text/server-replies.ts';
import type { Observer } from './observer.ts';

export interface NodeSetup {
  readonly node: ClusterNode;
  /** Undefined if ACL LIST is denied. */
  readonly users: Users | undefined;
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
 * resumed run accepts what a node has that was restarted before.
 */
export async function refuseOtherSetup(before: NodeSetup, observer: Observer): Promise<void> {
  const { topology, name, context } = observer;
  const now = await askNodeSetup(observer.node, observer);
  const [users, lacking] = [differingUsers(before, now), lostPersistence(before.node, now.node)];
  if (users.length === 0 && lacking === undefined) return;
  const earlier = context.restarts.earlierIds.flatMap((id) => nodeById(topology, id) ?? []);
  const models = await Promise.all(earlier.map((node) => askNodeSetup(node, observer)));
  const isLike = (model: NodeSetup): boolean =>
    model.users !== undefined && differingUsers(model, now).length === 0;
  const faults: { readonly text: string; readonly remedy: Text }[] = [];
  const [seeds, other] = [
    seedsOf(topology),
    topology.nodes.find(
      ({ id, view }) => view && id !== now.node.id && !context.restarts.earlierIds.includes(id),
    ),
  ];
  if (users.length > 0 && !models.some(isLike))
    faults.push({
      text: `with other users than before (${listOf('user', users)})`,
      remedy: say`To give it the former users, and save them on all nodes: ${advice`trib acl sync ${seeds} --from ${other ? nameOfNode(other) : 'NODE'} --prune --rewrite --yes`}`,
    });
  if (lacking !== undefined && !earlier.some((node) => lostPersistence(before.node, node) !== undefined))
    faults.push({
      text: `without its ${lacking.what}`,
      remedy: say`To turn that on again, and save it on all nodes: ${advice`trib config set ${seeds} ${lacking.setting} --rewrite --yes`}`,
    });
  if (faults.length === 0) return;
  throw new TribError('failed', `${name} has returned ${faults.map(({ text }) => text).join(', and ')}.`, {
    reason: 'data-at-risk',
    node: name,
    hint: [
      asState('No further node was restarted.'),
      ...faults.map(({ remedy }) => remedy),
      asAlternative(
        'If you have changed its files on purpose, just resume: that accepts this difference on all nodes.',
      ),
    ],
  });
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
