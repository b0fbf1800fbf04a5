/** Says when the clocks of masters differ from each other or from ours: each lets keys expire by its own. Pure. */

import { roughly } from '../core/duration.ts';
import { say, type Text } from '../core/text.ts';
import { type Address, mention } from '../protocol/text/addresses.ts';

export interface ClockOffset {
  readonly address: Address;
  /** How far its clock is ahead of ours; undefined if it does not report its time. */
  readonly aheadMs: number | undefined;
}

/** Up to this, clocks count as the same. */
export const clockToleranceMs = 1000;
/** Our own clock decides nothing. It only hints that those of the masters are wrong. */
const ownToleranceMs = 10_000;

/** `whose`: "the target". */
export function clockWarnings(offsets: readonly ClockOffset[], whose: string): Text[] {
  const known = inOrder(offsets);
  const [first, last] = [known[0], known.at(-1)];
  if (first === undefined || last === undefined) return [];
  const warnings: Text[] = [];
  const spreadMs = last.aheadMs - first.aheadMs;
  if (spreadMs > clockToleranceMs)
    warnings.push(
      say`The clocks of the masters of ${whose} differ: keys expire ${roughly(spreadMs)} earlier on ${mention(last.address)} than on ${mention(first.address)}.`,
    );
  const { address, aheadMs } = last.aheadMs > -first.aheadMs ? last : first;
  if (Math.abs(aheadMs) > ownToleranceMs)
    warnings.push(
      say`The clock of ${mention(address)} is ${roughly(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'} that of this machine. Keys expire by the clock of their master.`,
    );
  return warnings;
}

/** Names the largest difference between a master of the source and one of the target. */
export function clocksBetween(source: readonly ClockOffset[], target: readonly ClockOffset[]): string[] {
  const [from, to] = [inOrder(source), inOrder(target)];
  const ends = (known: typeof from): typeof from => [...known.slice(0, 1), ...known.slice(-1)];
  const gaps = ends(to).flatMap((one) => ends(from).map((other) => one.aheadMs - other.aheadMs));
  const [aheadMs = 0] = gaps.sort((a, b) => Math.abs(b) - Math.abs(a));
  if (Math.abs(aheadMs) <= clockToleranceMs) return [];
  return [
    `The clocks differ: keys expire ${roughly(Math.abs(aheadMs))} ${aheadMs > 0 ? 'earlier' : 'later'} on the target.`,
  ];
}

/** The known clocks, the latest last. */
function inOrder(offsets: readonly ClockOffset[]): { address: Address; aheadMs: number }[] {
  return offsets
    .flatMap(({ address, aheadMs }) => (aheadMs === undefined ? [] : [{ address, aheadMs }]))
    .sort((a, b) => a.aheadMs - b.aheadMs);
}
