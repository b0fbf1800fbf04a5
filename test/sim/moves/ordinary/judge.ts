/** Judges one run of trib on a day without a failure, by its exit code and its events. */

import { exitCodes } from '../../../../src/core/errors.ts';
import type { TribEvent } from '../../../../src/index.ts';
import type { Exit } from '../../world/world.ts';

/** What has happened since the move began. */
export type Fact =
  | 'keys removed'
  /** The statistics count such a DEL once. That can explain a warning, but no failure. */
  | 'several keys in one DEL'
  | 'keys evicted'
  /** By a restart, a failover or FLUSHALL in a shard of the move. No server can then say how many keys clients have removed. */
  | 'statistics lost'
  | 'interrupted'
  /** `resume` exits with 2 if the plan is done. The search then checks the owners. */
  | 'resumed'
  | 'changed during a stall';

type Printed = TribEvent | { readonly type: 'failed'; readonly message: string };

/** A run without an account has only words for this. */
const warningOfLoss = /cannot tell whether keys|may be (?:missing|lost)|(?:was|were) lost/;

/** Without a last line that a kill has cut off. */
export function eventsOf({ stdout }: Exit): Printed[] {
  return stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
}

/** Returns the fault as "kind: text". `facts`: empty for a run that has neither sent the keys nor finishes their move. */
export function faultOf(exit: Exit, facts: ReadonlySet<Fact>): string | undefined {
  const events = eventsOf(exit);
  const accounts = events.filter((event) => event.type === 'accounted');
  const error = events.find((event) => event.type === 'failed')?.message ?? exit.stderr;
  if (accounts.some(({ lost, missing, doubt }) => lost !== undefined || (missing.length > 0 && !doubt)))
    return `false loss: ${error}`;
  const [doubt] = [
    ...accounts.flatMap((account) => account.doubt ?? []),
    ...events.flatMap((event) =>
      event.type === 'note' && event.severity === 'warning' && warningOfLoss.test(event.message)
        ? event.message
        : [],
    ),
  ];
  const failures = accounts.flatMap((account) => account.failures ?? []);
  if (failures.some(({ cause }) => cause === 'target-failed') && failures.every(({ keys }) => keys === 0))
    return `doubt without a missing key: ${doubt}`;
  const mayDoubt =
    (facts.has('keys removed') && facts.has('statistics lost')) ||
    (facts.has('several keys in one DEL') && exit.code !== exitCodes.failed);
  if (doubt !== undefined && !mayDoubt) return `needless doubt: ${doubt}`;
  const hasEvicted = facts.has('keys evicted') && accounts.some(({ evicted }) => evicted > 0);
  const allowed: unknown[] = [
    exitCodes.ok,
    ...(doubt !== undefined || hasEvicted ? [exitCodes.failed] : []),
    ...(facts.has('interrupted') ? [null, exitCodes.interrupted] : []),
    ...(facts.has('resumed') ? [exitCodes.usage] : []),
    ...(facts.has('changed during a stall') ? [exitCodes.timeout] : []),
  ];
  return allowed.includes(exit.code) ? undefined : `exit code ${exit.code}: ${error}`;
}
