/** Runs `trib rebalance`. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { type MoveFlags, moveOptionsOf } from '../../cli/move-flags.ts';
import { seedsOf } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { nodesMatching } from '../../cluster/find-node.ts';
import { mastersOf, type Topology } from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import { type BalanceUnit, isLoadUnit } from '../../plan/plan.ts';
import { output } from './lines.ts';
import type { RebalanceRequest } from './plan.ts';
import { rebalance } from './run.ts';

export interface RebalanceFlags extends ChangeFlags, MoveFlags {
  readonly weight?: readonly string[] | undefined;
  readonly by: BalanceUnit;
  readonly threshold: number;
  readonly 'use-empty-masters': boolean;
  readonly simulate: boolean;
  /** Seconds. */
  readonly measure?: number | undefined;
}

export async function runRebalance(
  words: readonly string[],
  flags: RebalanceFlags,
  openSession: OpenSession,
): Promise<void> {
  // As in redis-cli, more weights may follow the first. No address contains "=".
  const weights = [...(flags.weight ?? []), ...words.filter(isWeight)];
  const seeds = seedsOf(words.filter((word) => !isWeight(word)));
  if (flags.measure !== undefined && !isLoadUnit(flags.by)) {
    throw new TribError('usage', '--measure only works with --by cpu or --by network.');
  }
  const measureMs = flags.measure === undefined ? undefined : flags.measure * 1000;
  const session = await openSession(seeds);
  await runChange(
    session,
    {
      output,
      flags: {
        ...flags,
        'dry-run': flags['dry-run'] || flags.simulate,
        // redis-cli and redis-trib.rb never ask here, and scripts rely on it: ask only on a terminal.
        yes: flags.yes || !session.canAsk,
      },
      question: 'Do you want to proceed with the proposed rebalance plan?',
    },
    (options) =>
      rebalance({
        ...options,
        seeds,
        measureMs,
        request: (topology) =>
          requestOf(
            flags,
            session.dialect === undefined ? weights : [...weights, ...skipped(topology, weights)],
          ),
      }),
  );
}

/** redis-cli skips masters that do not answer, so those without slots get the weight 0, unless they have one. */
function skipped(topology: Topology, weights: readonly string[]): string[] {
  const named = weights.flatMap((word) => nodesMatching(topology, weightOf(word)[0]));
  return mastersOf(topology)
    .filter((node) => node.view === undefined && node.slotCount === 0 && !named.includes(node))
    .map(({ id }) => `${id}=0`);
}

function isWeight(word: string): boolean {
  return /^[^=/]+=[^=]*$/.test(word);
}

function requestOf(flags: RebalanceFlags, words: readonly string[]): RebalanceRequest {
  const weights = new Map<string, number>();
  for (const word of words) {
    const [name, weight] = weightOf(word);
    if (weights.has(name)) throw new TribError('usage', `The node of "${word}" has more than one weight.`);
    weights.set(name, weight);
  }
  return {
    by: flags.by,
    weights,
    thresholdPercent: flags.threshold,
    useEmptyMasters: flags['use-empty-masters'],
    options: moveOptionsOf(flags),
  };
}

/** "id=1.5". Throws a TribError ("usage"). */
function weightOf(word: string): [string, number] {
  const at = word.indexOf('=');
  const [name, value] = [word.slice(0, at), word.slice(at + 1)];
  if (at < 1 || !/^\d+(\.\d+)?$|^\.\d+$/.test(value)) {
    throw new TribError('usage', `*** invalid input ${word}`, {
      hint: 'Write a weight as NODE=NUMBER, for example 5b2c=1.5. The number must be 0 or more.',
    });
  }
  return [name, Number(value)];
}
