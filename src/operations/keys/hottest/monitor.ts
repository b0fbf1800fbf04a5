/**
 * Counts the commands for each key with MONITOR. The master keeps in its memory what trib has not read yet, so the sample ends
 * early if trib falls behind. It also ends with the connection.
 */

import { encodeCommands, ReplyError, refusal } from '../../../client/command.ts';
import type { NodeClient } from '../../../client/node-client.ts';
import type { Context } from '../../../context/context.ts';
import { TribError } from '../../../core/errors.ts';
import { say } from '../../../core/text.ts';
import { splitArgs } from '../../../protocol/resp/split-args.ts';
import { mention } from '../../../protocol/text/addresses.ts';
import { isScript, type KeyPositions, keysOfCommand } from '../../../survey/command-keys.ts';
import type { Heated } from './hotkeys.ts';

const maxBehindMs = 250;
/** Enough to rank keys, so the master is spared the rest. */
const enough = { commands: 50_000, bytes: 32 * 2 ** 20 };
/** The keys of a command come before its long values. */
const headLength = 2048;

export interface Sample {
  readonly keys: Heated[];
  readonly hasFallenBehind: boolean;
}

/** Reads what a server sends after MONITOR. Pure. */
export class MonitorCounts {
  /** By database and name. */
  readonly #counts = new Map<string, number>();
  readonly #positions: KeyPositions;
  #head = '';
  #bytes = 0;
  #commands = 0;
  /** By the server's clock. */
  #firstMs: number | undefined;
  #lastMs = 0;
  error: string | undefined;

  constructor(positions: KeyPositions) {
    this.#positions = positions;
  }

  get isEnough(): boolean {
    return this.#commands >= enough.commands || this.#bytes >= enough.bytes;
  }

  /** From the first command to the last. Undefined before the first. */
  get spanMs(): number | undefined {
    return this.#firstMs === undefined ? undefined : this.#lastMs - this.#firstMs;
  }

  add(chunk: Buffer): void {
    this.#bytes += chunk.length;
    for (let at = 0; at < chunk.length;) {
      const found = chunk.indexOf(10, at);
      const end = found < 0 ? chunk.length : found;
      this.#head += chunk.latin1Slice(at, Math.min(end, at + Math.max(0, headLength - this.#head.length)));
      if (found < 0) return;
      this.#count(this.#head);
      [this.#head, at] = ['', end + 1];
    }
  }

  keysOver(ms: number): Heated[] {
    return Array.from(this.#counts, ([name, count]) => {
      const at = name.indexOf(' ');
      return {
        db: Number(name.slice(0, at)),
        key: name.slice(at + 1),
        heat: (1000 * count) / Math.max(1, ms),
      };
    });
  }

  #count(line: string): void {
    if (line.startsWith('-')) this.error = line.slice(1).trim();
    const [, time, db, rest = ''] = /^\+([\d.]+) \[(\d+) .*?\] (".*)/s.exec(line) ?? [];
    if (time === undefined) return;
    this.#commands++;
    this.#lastMs = 1000 * Number(time);
    this.#firstMs ??= this.#lastMs;
    // A cut line ends within an argument.
    const args = splitArgs(/^(?:"(?:[^"\\]|\\.)*" ?)*/.exec(rest)?.[0] ?? '') ?? [];
    // The commands of a script have lines of their own.
    for (const key of isScript(args[0] ?? '') ? [] : keysOfCommand(args, this.#positions))
      this.#counts.set(`${db} ${key}`, (this.#counts.get(`${db} ${key}`) ?? 0) + 1);
  }
}

/** Uses up the connection of `master`. Throws a TribError. */
export async function sampleCommands(
  master: NodeClient,
  positions: KeyPositions,
  measureMs: number,
  { clock, signal }: Context,
): Promise<Sample> {
  const socket = (await master.connect()).detach();
  const counts = new MonitorCounts(positions);
  const startMs = clock.monotonicMs();
  let [firstMs, behindMs] = [undefined as number | undefined, 0];
  const isLost = await new Promise<boolean>((resolve) => {
    const end = (byServer = false): void => {
      timer.cancel();
      signal.removeEventListener('abort', stop);
      socket.destroy();
      resolve(byServer);
    };
    const stop = (): void => end();
    const timer = clock.after(measureMs, stop);
    signal.addEventListener('abort', stop);
    socket.on('data', (chunk: Buffer) => {
      counts.add(chunk);
      if (counts.spanMs !== undefined) {
        firstMs ??= clock.monotonicMs() - counts.spanMs;
        behindMs = clock.monotonicMs() - firstMs - counts.spanMs;
      }
      if (counts.isEnough || counts.error !== undefined || behindMs > maxBehindMs) end();
    });
    socket.on('error', () => {}).on('close', () => end(true));
    socket.resume().write(encodeCommands([['MONITOR']]));
  });
  if (counts.error !== undefined) throw refusal(master.address, ['MONITOR'], new ReplyError(counts.error));
  if (isLost)
    throw new TribError('connect', say`${mention(master.address)} has closed the connection of MONITOR.`);
  const hasFallenBehind = behindMs > maxBehindMs;
  const sampledMs = clock.monotonicMs() - startMs - (hasFallenBehind ? behindMs : 0);
  return { keys: counts.keysOver(sampledMs), hasFallenBehind };
}
