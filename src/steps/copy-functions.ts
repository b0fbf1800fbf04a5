/**
 * Copies functions from one server to another. Servers before 7.0 have no functions. Source:
 * redis-cli.c clusterManagerCommandAddNode.
 */

import { isDeepStrictEqual } from 'node:util';
import type { StepContext, StepOutcome } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { warning } from '../events/events.ts';
import type { CopyFunctions, CopyLibraries } from '../plan/steps/copy-functions.ts';
import { mention } from '../protocol/text/addresses.ts';
import { serverOfPlan } from '../survey/addresses.ts';
import { librariesOf, visibleLibrariesOf } from '../survey/libraries.ts';
import { poolOfSource } from '../transfer/source.ts';

export async function copyFunctions(step: CopyFunctions, context: StepContext): Promise<StepOutcome> {
  const source = context.pool.at(step.source);
  const target = context.pool.at(step.target);
  const wanted = await visibleLibrariesOf(source);
  if (wanted === undefined) {
    const message = say`${mention(source.address)} refuses FUNCTION LIST, so no function libraries were copied. If the cluster has any, load them on ${mention(target.address)}.`;
    context.emit(warning(message));
    return 'already';
  }
  if (wanted.size === 0) return 'already';
  const present = await librariesOf(target);
  if (present.size > 0) {
    if (isDeepStrictEqual(present, wanted)) return 'already';
    throw new TribError('unsafe', say`${mention(target.address)} already has other functions.`, {
      hint: say`If they are not needed, run FUNCTION FLUSH on it, then ${advice`trib resume`}.`,
    });
  }
  const payload = await source.callOrFail(['FUNCTION', 'DUMP'], { repeatable: true });
  if (!Buffer.isBuffer(payload)) return 'already';
  await target.callOrFail(['FUNCTION', 'RESTORE', payload]);
  return 'done';
}

/** Never replaces a library that the target has. */
export async function copyLibraries(step: CopyLibraries, context: StepContext): Promise<StepOutcome> {
  const { pool } = context;
  const target = pool.at(step.target);
  const present = await librariesOf(target);
  const missing = step.libraries.filter((name) => !present.has(name));
  if (missing.length === 0) return 'already';
  const external = step.isExternal ? poolOfSource(pool, context.options) : undefined;
  const sources = external ?? pool;
  const libraries = await serverOfPlan(sources, step.source, step.sourceId)
    .then((source) => librariesOf(sources.at(source)))
    .finally(() => external?.close());
  for (const code of missing.flatMap((name) => libraries.get(name) ?? []))
    await target.callOrFail(['FUNCTION', 'LOAD', Buffer.from(code, 'latin1')]);
  return 'done';
}
