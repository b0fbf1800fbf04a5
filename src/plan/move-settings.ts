/** Builds the options of a move from what the operator or a program has given. Pure. */

import { TribError } from '../core/errors.ts';
import { defaultMoveOptions, type MoveOptions } from './plan.ts';

/** The flags for moves, in camel case. One that was not given is undefined. Times are milliseconds. */
export interface MoveSettings
  extends Partial<
    Pick<MoveOptions, 'durable' | 'noSave' | 'noPromote' | 'pipeline' | 'replace' | 'bigKeys' | 'engine'>
  > {
  readonly timeout?: number | undefined;
  readonly maxPause?: number | undefined;
  readonly rate?: number | undefined;
}

/** `base` has what the settings leave out. Throws a TribError ("usage") for settings that conflict. */
export function moveOptionsFrom(given: MoveSettings, base = defaultMoveOptions): MoveOptions {
  const { durable, noSave, noPromote, pipeline, replace, bigKeys, engine, timeout, maxPause, rate } = given;
  const ofMigrate = [
    ...(durable ? ['--durable'] : []),
    ...(replace ? ['--replace'] : []),
    ...(pipeline === undefined ? [] : ['--pipeline']),
    ...(rate === undefined ? [] : ['--rate']),
    ...((bigKeys ?? 'alone') === 'alone' ? [] : ['--big-keys']),
  ];
  if (engine === 'atomic' && ofMigrate.length > 0)
    throw new TribError(
      'usage',
      `${ofMigrate.join(', ')} only ${ofMigrate.length > 1 ? 'work' : 'works'} with --engine migrate.`,
      {
        hint: 'In an atomic migration the servers move the keys.',
      },
    );
  return {
    ...base,
    ...(timeout !== undefined && { timeoutMs: timeout, isTimeoutFixed: true }),
    ...(durable !== undefined && { durable }),
    ...(noSave && { noSave }),
    ...(noPromote && { noPromote }),
    ...(maxPause !== undefined && { maxPauseMs: maxPause, isPauseFixed: true }),
    pipeline: pipeline ?? base.pipeline,
    replace: replace ?? base.replace,
    bigKeys: bigKeys ?? base.bigKeys,
    keysPerSecond: rate ?? base.keysPerSecond,
    engine: engine ?? base.engine,
  };
}
