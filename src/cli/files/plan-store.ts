/** Writes plans to disk atomically; never overwrites other files. */

import { readdirSync, readlinkSync, realpathSync, rmSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { ifThrown } from '../../client/command.ts';
import { TribError } from '../../core/errors.ts';
import { ifSystemError, unlessSystemError } from '../../core/expected-errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { startIdOf } from '../../core/platform/processes.ts';
import { replaceFile } from '../../core/replace-file.ts';
import { foreign } from '../../core/secrets.ts';
import type { Finished } from '../../events/events.ts';
import { hasTraits } from '../../plan/operation-traits.ts';
import { type Plan, plainPlan } from '../../plan/plan.ts';
import { parsePlan, serialisePlan } from '../../plan/plan-file.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { readNamedFile } from './named-file.ts';

/** Returns `file`. Throws a TribError: "failed" if it cannot be written, "usage" if another file exists there. */
export async function writePlan(file: string, plan: Plan): Promise<string> {
  await refuseOtherFile(file);
  try {
    writeWhole(targetOf(file), serialisePlan(plan));
  } catch (error) {
    throw new TribError('failed', `Cannot write the plan to ${foreign(file)}: ${foreign(reasonOf(error))}.`, {
      unchanged: true,
    });
  }
  return file;
}

/** Returns a plan without steps, for a run that found nothing to do before it made a plan. */
export function emptyPlan(operation: Finished['operation'], { host, port }: Address): Plan {
  const plan = plainPlan('topology', { host, port }, []);
  switch (operation) {
    case 'create':
      return { ...plan, operation, replicas: 0, antiAffinity: 'perfect' };
    case 'reshard':
      return { ...plan, operation, slots: 0 };
    case 'rebalance':
      return { ...plan, operation, by: 'slots', thresholdPercent: 0, shares: [] };
    case 'add-node':
      return { ...plan, operation, masterChosen: false };
    case 'scale':
      return { ...plan, operation, added: [], removed: [], replicas: 0 };
    default:
      return hasTraits(operation) ? plainPlan(operation, plan.seed, []) : plan;
  }
}

/** Follows a link, also to a file that does not exist yet. If the link were replaced, its target would keep an earlier plan. */
function targetOf(file: string): string {
  const dangling = () => resolve(realpathSync(dirname(file)), readlinkSync(file));
  return unlessSystemError(() => realpathSync(file)) ?? unlessSystemError(dangling) ?? file;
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
