/** Compares the "Data:" line and the numbers of an ending with what the nodes show. */

import type { Exit } from '../world/world.ts';

/** A slot between two owners can count either way. */
export interface Bounds {
  readonly least: number;
  readonly most: number;
}

/** Returns what is wrong with the line or its fields. `lost`: how many keys the failure has cost. */
export function faultOfData({ data }: Exit, lost: Bounds): string | undefined {
  if (data === undefined) return undefined;
  const { state, summary, lostKeys } = data;
  const isSafe = /^(?:Safe|No key lost)\./.test(summary);
  const said = Number(/^(\d+) keys? lost\./.exec(summary)?.[1] ?? 0);
  if (isSafe !== (state === 'safe') || said > 0 !== (state === 'lost') || said !== (lostKeys ?? 0))
    return `${JSON.stringify(data)} contradicts itself`;
  const claimsAll = isSafe || (said > 0 && !/may be lost|earlier run/.test(summary));
  const isTooLow = claimsAll && said < lost.least;
  return isTooLow || said > lost.most ? `"${summary}", but ${inWords(lost)} keys are lost` : undefined;
}

/** `before`, `after`: how many of the `planned` slots were at their target when the run began and ended. */
export function faultOfSlots(
  { stdout, stderr, events = [] }: Exit,
  { planned, before, after }: { readonly planned: number; readonly before: Bounds; readonly after: Bounds },
): string | undefined {
  const finished = events.find((event) => event.type === 'finished');
  const [, moved = finished?.slots, left] =
    /Stopped: (\d+) slots? moved, (\d+) left/.exec(stdout + stderr) ?? [];
  const claims = [
    ['moved', moved, { least: after.least - before.most, most: Math.max(0, after.most - before.least) }],
    ['left', left, { least: planned - after.most, most: planned - after.least }],
  ] as const;
  for (const [word, said, truth] of claims)
    if (said !== undefined && (Number(said) < truth.least || Number(said) > truth.most))
      return `${said} slots ${word}, but it is ${inWords(truth)}`;
  return undefined;
}

function inWords({ least, most }: Bounds): string {
  return least === most ? `${least}` : `${least} to ${most}`;
}
