/** Names the full synchronizations and forks that a plan causes. Pure. */

import { groupBy } from '../core/collections.ts';
import { counted } from '../core/counted.ts';
import { inPieces } from '../plan/hold-followers.ts';
import type { FullSync } from '../plan/predict-roles.ts';
import { kindOf, stepsOf } from '../plan/steps/kinds.ts';
import { isBundledNode } from '../protocol/text/server-replies.ts';
import type { Facts } from './facts.ts';
import { note, type Rule } from './rule.ts';

export const copiesRule: Rule = {
  name: 'copies',
  judge(facts) {
    // The masters of a new cluster have nothing to copy.
    if (facts.plan.operation === 'create') return undefined;
    const messages = [...describeFullSyncs(facts.outlook.fullSyncs), ...describeForks(facts)];
    return messages.map((message) => note(message));
  },
};

function describeFullSyncs(syncs: readonly FullSync[]): string[] {
  if (syncs.length === 0) return [];
  const parts = [...groupBy(syncs, originOf)].map(
    ([origin, own]) => `${own.map(({ replica }) => replica).join(', ')} ${origin}`,
  );
  const bound = syncs.every(({ isCertain }) => isCertain) ? '' : 'up to ';
  return [`The plan causes ${bound}${counted(syncs.length, 'full synchronization')}: ${parts.join('; ')}.`];
}

function originOf({ cause, master }: FullSync): string {
  switch (cause) {
    case 'step':
      return `from ${master}`;
    case 'last slot':
      return `from the master that takes the last slot of ${master}`;
    case 'restart':
      return 'after the restart, unless the node loads a recent snapshot';
  }
}

/** A large or busy source splits a move into several migrations. Bundled nodes do not fork. */
function describeForks({ plan, topology, flows }: Facts): string[] {
  const forking = new Map(
    flows.flatMap(({ way, source }) =>
      way === 'atomic' && source !== undefined && !isBundledNode(source.info)
        ? [[source.id, source.name]]
        : [],
    ),
  );
  if (forking.size === 0) return [];
  const pieces = inPieces(plan).map(({ step }) => step);
  const moves = stepsOf(pieces, 'move-slots').filter((move) => kindOf(move).needs(move, topology).length > 0);
  if (moves.length === 0) return [];
  const names = [...forking.values()].join(', ');
  return [`The plan causes at least ${counted(moves.length, 'fork')} for atomic migrations, on ${names}.`];
}
