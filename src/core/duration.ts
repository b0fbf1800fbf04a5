/** Durations as people write them: 500ms, 5s, 1.5m, 1h30m. */

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };
const part = /(\d+(?:\.\d+)?|\.\d+)(ms|s|m|h)/gy;

/** Milliseconds. A bare number is in `bareUnit`. Undefined if the text is no duration. */
export function parseDuration(given: string, bareUnit: 'ms' | 's'): number | undefined {
  const text = given.trim().replace(/^[\d.]+$/, `$&${bareUnit}`);
  const parts = [...text.matchAll(part)];
  if (text === '' || parts.map(([whole]) => whole).join('') !== text) return undefined;
  const ms = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (msPerUnit[unit] ?? 0), 0);
  // 1.1 * 1000 is not 1100 in binary.
  return Number(ms.toFixed(6));
}

/** In the largest unit that needs no decimals. */
export function formatDuration(ms: number): string {
  const [unit, size] = Object.entries(msPerUnit).findLast(([, size]) => ms % size === 0) ?? ['ms', 1];
  return ms === 0 ? '0' : `${ms / size}${unit}`;
}

/** "40 s", "12 min", "3 h", "2 days". The clock of another host may be ahead. */
export function roughly(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 90) return `${seconds} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds < 48 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86_400)} days`;
}

/** "20 to 60 s", "50 s to 2 min". */
export function roughRange(leastMs: number, mostMs: number): string {
  const [least, most] = [roughly(leastMs), roughly(mostMs)];
  const [count, unit] = least.split(' ');
  return `${most.endsWith(` ${unit}`) ? count : least} to ${most}`;
}
