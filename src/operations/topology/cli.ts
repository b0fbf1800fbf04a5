/** Runs `trib create`, `trib diff` and `trib apply` with a topology file. */

import { existsSync } from 'node:fs';
import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { type MoveFlags, moveOptionsOf } from '../../cli/move-flags.ts';
import { isStandardInput, nameOfFile, readNamedFile } from '../../cli/named-file.ts';
import { play } from '../../cli/play.ts';
import type { OpenSession } from '../../cli/session.ts';
import type { Layout } from '../../cluster/layout.ts';
import { TribError } from '../../core/errors.ts';
import { parseTopologyFile } from './file.ts';
import { createOutput, diffOutput, output } from './lines.ts';
import { applyLayout, createFrom, diff } from './run.ts';

/** True if the argument is a topology file instead of addresses. No address ends in .yaml or .yml. */
export function isTopologyFile(words: readonly string[]): boolean {
  const [word, ...others] = words;
  if (word === undefined || others.length > 0) return false;
  return isStandardInput(word) || /\.ya?ml$/i.test(word) || (!/:\d+$|^\d+$/.test(word) && existsSync(word));
}

/** Throws a TribError ("usage"). */
async function layoutIn(file: string): Promise<Layout> {
  return parseTopologyFile(await readNamedFile(file), nameOfFile(file));
}

export async function runDiff(words: readonly string[], openSession: OpenSession): Promise<void> {
  const [file, ...others] = words;
  if (file === undefined || others.length > 0) throw new TribError('usage', 'Expected one topology FILE.');
  const layout = await layoutIn(file);
  await play(await openSession([]), { output: diffOutput }, (options) => diff({ ...options, layout }));
}

export interface CreateFromFlags extends ChangeFlags {
  readonly wait?: boolean | undefined;
  readonly 'if-not-exists': boolean;
  readonly 'allow-few-masters': boolean;
}

export async function runCreateFrom(
  file: string,
  flags: CreateFromFlags,
  openSession: OpenSession,
): Promise<void> {
  const layout = await layoutIn(file);
  const question = 'Can I set the above configuration?';
  await runChange(
    await openSession([]),
    { output: createOutput, flags, question, questionOnPipe: `${question} (type 'yes' to accept): ` },
    (options) =>
      createFrom({
        ...options,
        layout,
        waitServing: flags.wait === true,
        serveAtOnce: flags.wait !== false,
        ifNotExists: flags['if-not-exists'],
        allowFewMasters: flags['allow-few-masters'],
      }),
  );
}

export interface ApplyFlags extends ChangeFlags, MoveFlags {
  readonly prune: boolean;
  readonly 'allow-few-masters': boolean;
}

/** `text` is the content of `file`. */
export async function runApplyTopology(
  file: string,
  text: string,
  flags: ApplyFlags,
  openSession: OpenSession,
): Promise<void> {
  const layout = await parseTopologyFile(text, nameOfFile(file));
  await runChange(
    await openSession([]),
    { output, flags, question: 'Do you want to apply these changes?' },
    (options) =>
      applyLayout({
        ...options,
        layout,
        prune: flags.prune,
        serveAtOnce: true,
        allowFewMasters: flags['allow-few-masters'],
        moveOptions: moveOptionsOf(flags),
      }),
  );
}
