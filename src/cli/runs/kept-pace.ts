/** Carries the limits that `trib pace` has set into the runs that continue a plan. A pause is not kept. */

import * as v from 'valibot';
import type { MoveOptions } from '../../plan/plan.ts';
import { defaultMoveOptions } from '../../plan/plan.ts';
import type { Pace } from '../../throttle/pace.ts';

const flagOf = { keysPerSecond: 'rate', maxPauseMs: 'max-pause', maxLoadPercent: 'max-load' } as const;
type Limit = keyof typeof flagOf;
const limits = Object.keys(flagOf) as Limit[];

/** `value`: null for no limit. `insteadOf`: the value that the command line had given, if any. */
export type PacedLimits = {
  [Name in Limit]?: { readonly value: number | null; readonly insteadOf?: number | undefined } | undefined;
};

export function pacedSchema(): v.GenericSchema<PacedLimits> {
  const positive = v.pipe(v.number(), v.gtValue(0));
  const entry = (value: v.GenericSchema<number | null>) =>
    v.optional(v.object({ value, insteadOf: v.optional(v.number()) }));
  return v.object({
    keysPerSecond: entry(v.nullable(positive)),
    maxPauseMs: entry(positive),
    maxLoadPercent: entry(positive),
  });
}

export class KeptPace {
  readonly #pace: Pace;
  #kept: PacedLimits = {};

  constructor(pace: Pace) {
    this.#pace = pace;
  }

  /**
   * Keeps each limit of the earlier runs, unless this command line gives it a new value. A value that the
   * earlier command line also had is not new.
   */
  resumeFrom(earlier: PacedLimits, line: Partial<MoveOptions>): void {
    const given = givenIn(line);
    const isKept = (name: Limit): boolean =>
      earlier[name] !== undefined &&
      (given[name] === undefined || given[name] === earlier[name].insteadOf) &&
      // A rate has no effect on an atomic migration.
      !(name === 'keysPerSecond' && line.engine === 'atomic');
    this.#kept = Object.fromEntries(limits.filter(isKept).map((name) => [name, earlier[name]]));
    const { keysPerSecond: rate, maxPauseMs: pause, maxLoadPercent: load } = this.#kept;
    this.#pace.keptOptions = {
      ...(rate && { keysPerSecond: rate.value ?? undefined }),
      ...(pause?.value && { maxPauseMs: pause.value, isPauseFixed: true }),
      ...(load?.value && { maxLoadPercent: load.value }),
    };
  }

  /** Undefined if no limit is kept. */
  get note(): string | undefined {
    const flags = limits.flatMap((name) =>
      this.#kept[name] ? `--${flagOf[name]} ${this.#kept[name].value ?? 0}` : [],
    );
    return flags.length === 0 ? undefined : `Keeping the limits that trib pace has set: ${flags.join(' ')}.`;
  }

  /** What to save with the plan that has these options. Undefined if that is nothing. */
  toSave(options: Partial<MoveOptions> = {}): PacedLimits | undefined {
    const paced = { ...this.#kept };
    const given = givenIn(options);
    for (const name of limits) {
      const value = this.#pace.chosen[name];
      const insteadOf = paced[name] ? paced[name].insteadOf : given[name];
      if (value !== undefined) paced[name] = { value, insteadOf };
    }
    return Object.keys(paced).length === 0 ? undefined : paced;
  }
}

/**
 * Returns the limits that the operator has given. The default of --max-pause is ignored unless it is fixed,
 * because the options of every command line contain it.
 */
function givenIn(options: Partial<MoveOptions>): Record<Limit, number | undefined> {
  const { keysPerSecond, maxPauseMs, isPauseFixed, maxLoadPercent } = options;
  const isPauseGiven = isPauseFixed === true || maxPauseMs !== defaultMoveOptions.maxPauseMs;
  return { keysPerSecond, maxPauseMs: isPauseGiven ? maxPauseMs : undefined, maxLoadPercent };
}
