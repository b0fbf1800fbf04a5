/** Measures the duration of commands, and prints the table of results. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { groupBy } from '../src/core/collections.ts';

export interface Row {
  readonly name: string;
  readonly ours: string;
  readonly peer: string;
  /** The value that is compared with the goal: "4.2 x", "+31 ms". */
  readonly figure: string;
  readonly goal: string;
  readonly met: boolean;
}

/** How often each tool runs, by turns with its peer. The tables show medians. */
export const rounds = Number(process.env['TRIB_BENCH_ROUNDS'] ?? 5);

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2;
}

/** Repeats a measurement without a peer. Returns each row from the round in which its value was the median. */
export async function medianRows(measure: () => Row[] | Promise<Row[]>): Promise<Row[]> {
  const all: Row[] = [];
  for (let round = 0; round < rounds; round++) all.push(...(await measure()));
  return [...groupBy(all, ({ name }) => name).values()].map(
    (rows) =>
      rows.toSorted((a, b) => Number.parseFloat(a.ours) - Number.parseFloat(b.ours))[rounds >> 1] as Row,
  );
}

/** Runs a command and returns its duration in ms. Throws with its output if it fails. */
export function timeCommand(program: string, args: readonly string[]): number {
  const startMs = performance.now();
  const { status, stdout, stderr, error } = spawnSync(program, args, {
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  const tookMs = performance.now() - startMs;
  if (status !== 0) {
    const output = `${stdout}${stderr}`.split('\n').slice(-8).join('\n');
    throw new Error(`${program} ${args.join(' ')} ended with ${status ?? error?.message}:\n${output}`);
  }
  return tookMs;
}

/** Like `timeCommand` for Node.js, with the resources that it has used. `dir`: a temporary folder. */
export function timeWithUsage(
  dir: string,
  args: readonly string[],
): { tookMs: number; used: NodeJS.ResourceUsage } {
  const [probe, usage] = [join(dir, 'probe.cjs'), join(dir, 'usage')];
  writeFileSync(
    probe,
    `process.on('exit', () => require('fs').writeFileSync(${JSON.stringify(usage)}, JSON.stringify(process.resourceUsage())))`,
  );
  const tookMs = timeCommand(process.execPath, ['--require', probe, ...args]);
  return { tookMs, used: JSON.parse(readFileSync(usage, 'utf8')) };
}

/**
 * Returns the median duration of each command. Alternates between them, so that a slow phase of the machine affects
 * all.
 */
export function timeAlternately(
  rounds: number,
  commands: readonly (readonly [string, readonly string[]])[],
): number[] {
  const times: number[][] = commands.map(() => []);
  for (let round = 0; round < rounds; round++) {
    for (const [index, [program, args]] of commands.entries()) times[index]?.push(timeCommand(program, args));
  }
  return times.map(median);
}

export const milliseconds = (value: number): string => `${value.toFixed(value < 100 ? 1 : 0)} ms`;

/** Builds a row "N x as fast" with its goal. */
export function fasterRow(name: string, oursMs: number, peerMs: number, goal: number): Row {
  const ratio = peerMs / oursMs;
  return {
    name,
    ours: milliseconds(oursMs),
    peer: milliseconds(peerMs),
    figure: `${ratio.toFixed(2)} x`,
    goal: `>= ${goal} x`,
    met: ratio >= goal,
  };
}

/** Builds a row with the time above a bare `node -e 0` and its goal. */
export function aboveRow(name: string, oursMs: number, bareMs: number, goalMs: number): Row {
  const above = oursMs - bareMs;
  return {
    name,
    ours: milliseconds(oursMs),
    peer: `${milliseconds(bareMs)} (node -e 0)`,
    figure: `+${milliseconds(above)}`,
    goal: `<= +${goalMs} ms`,
    met: above <= goalMs,
  };
}

export function belowRow(name: string, ours: number, goal: number, unit: string): Row {
  return {
    name,
    ours: `${Math.round(ours)} ${unit}`,
    peer: '-',
    figure: '-',
    goal: `< ${goal} ${unit}`,
    met: ours < goal,
  };
}

/** Fixed, so that the rows of a group can be printed before those of the next are known. */
const widths = [104, 22, 22, 8, 9, 0];

export function printHead(peer = 'peer'): void {
  printLine(['', 'trib', peer, 'figure', 'goal', '']);
}

export function printRows(rows: readonly Row[]): void {
  for (const { name, ours, peer, figure, goal, met } of rows)
    printLine([name, ours, peer, figure, goal, met ? 'met' : 'NOT MET']);
}

function printLine(cells: readonly string[]): void {
  const columns = cells.map((cell, column) => cell.padEnd(widths[column] ?? 0));
  process.stdout.write(`${columns.join('  ').trimEnd()}\n`);
}
