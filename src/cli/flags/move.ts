/** Flags that control how keys are moved, for every command that moves slots. */

import { boolean, option } from '@oclif/core/flags';
import { moveOptionsFrom } from '../../plan/move-settings.ts';
import { bigKeysPolicies, defaultMoveOptions, engines, type MoveOptions } from '../../plan/plan.ts';
import {
  dataLossFlags,
  type FlagsOf,
  guardFlags,
  inGroup,
  milliseconds,
  planFlags,
  volumeFlags,
  wholeNumber,
} from './shared.ts';

export type MoveFlags = Omit<FlagsOf<typeof moveFlags>, 'durable'> & {
  readonly durable?: boolean | undefined;
};

export const rateFlag = wholeNumber({
  summary: 'Maximum number of keys per second.',
  helpValue: 'KEYS',
  min: 1,
  max: 100_000_000,
});

export const moveFlags = inGroup('MOVING', {
  durable: boolean({
    summary:
      'Keep copies of moved keys on this machine until the target has saved them. By default, trib does so unless the masters are caches, or the source has neither a replica nor persistence.',
    allowNo: true,
  }),
  'no-save': boolean({
    summary:
      'Do not run BGSAVE on the targets at the end, nor wait for the fsync of their append only files.',
  }),
  'no-promote': boolean({
    summary:
      'If a target fails, do not promote its replica, even if that would save keys. The cluster can still elect it.',
  }),
  timeout: milliseconds({
    summary: 'Timeout of MIGRATE. Unless you set it, small keys get less than the node timeout.',
    min: 1,
    max: 2_147_483_647,
    default: defaultMoveOptions.timeoutMs,
  }),
  pipeline: wholeNumber({
    summary: 'Number of keys in one MIGRATE; by default as many as --max-pause allows.',
    helpValue: 'N',
    min: 1,
    max: 100_000,
  }),
  'max-pause': milliseconds({
    summary:
      'Limit on the time of one batch of keys; clients can wait two or three times as long. Unless you set it, idle masters get up to 20 ms.',
    min: 1,
    max: 60_000,
    default: defaultMoveOptions.maxPauseMs,
  }),
  'big-keys': option({
    summary:
      'Keys too big for --max-pause: move each alone, skip them (their slots stay open), or refuse to start.',
    options: bigKeysPolicies,
    default: defaultMoveOptions.bigKeys,
  })(),
  rate: rateFlag,
  engine: option({
    summary:
      'atomic: the servers migrate whole slots (Valkey 9, Redis 8.4). migrate: trib moves keys with MIGRATE. auto: atomic if all masters support it, and the move keeps no copies.',
    options: engines,
    default: defaultMoveOptions.engine,
  })(),
  replace: boolean({ summary: 'Overwrite conflicting keys on the target.' }),
});

/** For commands whose plan moves slots. */
export const movePlanFlags = { ...moveFlags, ...guardFlags, ...dataLossFlags, ...volumeFlags, ...planFlags };

/** `given`: the names of the flags that were typed. Throws a TribError ("usage") for conflicting flags. */
export function moveOptionsOf(flags: MoveFlags, given?: ReadonlySet<string>): MoveOptions {
  const { durable, pipeline, replace, rate, engine } = flags;
  return moveOptionsFrom(
    {
      ...{ durable, pipeline, replace, rate, engine },
      ...{ noSave: flags['no-save'], noPromote: flags['no-promote'], bigKeys: flags['big-keys'] },
      timeout: given?.has('timeout') ? flags.timeout : undefined,
      maxPause: given?.has('max-pause') ? flags['max-pause'] : undefined,
    },
    { ...defaultMoveOptions, timeoutMs: flags.timeout, maxPauseMs: flags['max-pause'] },
  );
}
