/**
 * Refuses nodes with the same node ID, as servers have that were cloned with their nodes.conf. A cluster would treat
 * them as one node with a changing address. Pure.
 */

import type { NodeView } from '../cluster/model/topology.ts';
import { groupBy } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';

type Identity = Pick<NodeView, 'id' | 'address' | 'runId'>;

/** Throws a TribError: "unsafe" for clones, "usage" for one server given by two addresses. */
export function refuseSameIds(views: readonly Identity[]): void {
  for (const same of groupBy(views, ({ id }) => id).values()) {
    const [first, other] = same;
    if (other === undefined) continue;
    if (same.some((candidate) => areClones(first, candidate))) throw clonesFound(same);
    throw new TribError(
      'usage',
      say`${mention(first.address)} and ${mention(other.address)} are the same node.`,
      { hint: 'Name each node once.' },
    );
  }
}

/** True for two processes with the same node ID. The run ID changes with each start of a server. */
export function areClones(one: Identity, other: Identity): boolean {
  return one.id === other.id && (one.runId ?? '') !== (other.runId ?? '');
}

export function clonesFound(clones: readonly Identity[]): TribError {
  const names = clones.map(({ address }) => mention(address));
  return new TribError(
    'unsafe',
    say`[ERR] Nodes ${joinText(names.slice(0, -1), ', ')} and ${names.at(-1) ?? ''} have the same node ID ${clones[0]?.id ?? ''}: they were cloned with their nodes.conf.`,
    {
      hint: 'Run CLUSTER RESET HARD on all but one of them; keep the one that serves a cluster, if any. A master with keys needs FLUSHALL first, which deletes its data.',
    },
  );
}
