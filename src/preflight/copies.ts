/** Names the full synchronizations and forks that a plan causes. Pure. */

import { averageKeyBytes } from '../cluster/settings/memory.ts';
import { adviceKey } from '../core/advice.ts';
import { groupBy, sumOf } from '../core/collections.ts';
import { counted } from '../core/counted.ts';
import { shortList } from '../core/short-list.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { assumedMigrations, blocksToDelete } from '../move/atomic/deletion-time.ts';
import { inPieces } from '../plan/hold-followers.ts';
import type { FullSync } from '../plan/predict-roles.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { kindOf, stepsOf } from '../plan/steps/kinds.ts';
import { mention } from '../protocol/text/addresses.ts';
import { serverHas } from '../protocol/text/server-replies.ts';
import type { Facts } from './facts.ts';
import { note, noteAbout, type Rule } from './rule.ts';

const maxSyncsShown = 3;

export const copiesRule: Rule = {
  name: 'copies',
  judge(facts) {
    // The masters of a new cluster have nothing to copy.
    if (facts.plan.operation === 'create') return undefined;
    return [...describeFullSyncs(facts.outlook.fullSyncs), ...describeForks(facts)];
  },
};

function describeFullSyncs(syncs: readonly FullSync[]): PreflightResult[] {
  if (syncs.length === 0) return [];
  const parts = [...groupBy(syncs, (sync) => adviceKey(originOf(sync))).values()].map(
    (own) =>
      say`${joinText(
        own.map(({ replica }) => mention(replica)),
        ', ',
      )} ${originOf(own[0])}`,
  );
  const bound = syncs.every(({ isCertain }) => isCertain) ? '' : 'up to ';
  const head = `The plan causes ${bound}${counted(syncs.length, 'full synchronization')}`;
  const summary = say`${head}, of ${shortList(Array.from(new Set(syncs.map(({ replica }) => replica)), mention))}.`;
  return [
    { ...note(say`${head}: ${joinText(parts, '; ')}.`), ...(syncs.length > maxSyncsShown && { summary }) },
  ];
}

function originOf({ cause, master }: FullSync): Text {
  switch (cause) {
    case 'step':
      return say`from ${mention(master)}`;
    case 'last slot':
      return say`from the master that takes the last slot of ${mention(master)}`;
    case 'restart':
      return 'after the restart, unless the node loads a recent snapshot';
  }
}

/** A large or busy source splits a move into several migrations. Bundled nodes do not fork. */
function describeForks({ plan, topology, flows, dialect }: Facts): PreflightResult[] {
  const forking = new Map(
    flows.flatMap(({ way, source }) =>
      way === 'atomic' && source !== undefined && !serverHas(source.info, 'migrates-without-fork')
        ? [[source.id, source.name]]
        : [],
    ),
  );
  if (forking.size === 0) return [];
  const pieces = inPieces(plan).map(({ step }) => step);
  const moves = stepsOf(pieces, 'move-slots').filter((move) => kindOf(move).needs(move, topology).length > 0);
  if (moves.length === 0) return [];
  const deleting = blocksToDelete(dialect) ? flows : [];
  const bySize = sumOf(deleting, ({ way, source, keys }) =>
    way === 'atomic' && source !== undefined ? assumedMigrations(keys, averageKeyBytes(source.info)) : 0,
  );
  const forks =
    bySize > moves.length
      ? `roughly ${counted(bySize, 'fork')}`
      : `at least ${counted(moves.length, 'fork')}`;
  const text = (names: Text): Text => say`The plan causes ${forks} for atomic migrations, on ${names}.`;
  return [{ ...noteAbout([...forking.values()], text), brief: `Causes ${forks}.` }];
}
