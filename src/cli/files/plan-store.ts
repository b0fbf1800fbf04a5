/** Writes plans to disk atomically; never overwrites other files. */

import { readdirSync, rmSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { ifThrown } from '../../client/command.ts';
import { messageOf, TribError } from '../../core/errors.ts';
import { ifSystemError, unlessSystemError } from '../../core/expected-errors.ts';
import { startIdOf } from '../../core/platform/processes.ts';
import { replaceFile } from '../../core/replace-file.ts';
import { foreign } from '../../core/secrets.ts';
import type { Plan } from '../../plan/plan.ts';
import { parsePlan, serialisePlan } from '../../plan/plan-file.ts';
import { readNamedFile } from './named-file.ts';

/** Returns `file`. Throws a TribError: "failed" if it cannot be written, "usage" if another file exists there. */
export async function writePlan(file: string, plan: Plan): Promise<string> {
  await refuseOtherFile(file);
  try {
    writeWhole(file, serialisePlan(plan));
  } catch (error) {
    throw new TribError('failed', `Cannot write the plan to ${foreign(file)}: ${foreign(messageOf(error))}`, {
      unchanged: true,
    });
  }
  return file;
}

/** For a dry run with nothing to do: an earlier plan in its file would pass for its result. Returns false if there is none. */
export async function emptyPlanIn(file: string): Promise<boolean> {
  const stats = await stat(file).catch(ifSystemError(undefined));
  const plan = stats?.isFile() ? await planIn(file) : undefined;
  if (!plan?.steps.length) return false;
  await writePlan(file, { ...plan, steps: [] });
  return true;
}

/** Throws the system error and leaves no partial file. */
export function writeWhole(file: string, text: string): void {
  removeParts(dirname(file), (name) => name.startsWith(`${basename(file)}.`));
  replaceFile(file, text, { suffix: `${process.pid}.part` });
}

/** Removes partial files that killed processes left in a folder. Those that cannot be removed are harmless. */
export function removeParts(dir: string, concerns: (name: string) => boolean = () => true): void {
  unlessSystemError(() => {
    for (const name of readdirSync(dir)) {
      const pid = Number(/\.(\d+)\.part$/.exec(name)?.[1]);
      const isLeft = pid === process.pid || startIdOf(pid) === undefined;
      if (!Number.isNaN(pid) && concerns(name) && isLeft) rmSync(join(dir, name), { force: true });
    }
  });
}

async function refuseOtherFile(file: string): Promise<void> {
  const stats = await stat(file).catch(ifSystemError(undefined));
  if (stats === undefined || stats.isDirectory()) return;
  // The rename would replace a device or a pipe, too.
  if (stats.isFile() && (stats.size === 0 || (await planIn(file)) !== undefined)) return;
  throw new TribError('usage', `${file} exists and is not a plan. Choose another file.`);
}

function planIn(file: string): Promise<Plan | undefined> {
  return readNamedFile(resolve(file), { mayBePlan: true })
    .then(parsePlan)
    .catch(ifThrown(TribError, undefined));
}
