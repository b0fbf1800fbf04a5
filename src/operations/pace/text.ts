/** Describes the pace limits of a job. */

import type { RunningJob } from '../../context/jobs/messages.ts';
import { counted } from '../../core/counted.ts';

/** "Paused; at most 2000 keys a second, pauses up to 5 ms, at most 15% of a busy master's time" */
export function paceText({
  paused,
  keysPerSecond,
  maxPauseMs,
  maxLoadPercent,
}: RunningJob['limits']): string {
  const rate =
    keysPerSecond === null
      ? 'No limit on keys a second'
      : `At most ${counted(keysPerSecond, 'key')} a second`;
  const pauses = maxPauseMs === null ? '' : `, pauses up to ${maxPauseMs} ms`;
  const isLimited = maxLoadPercent !== null && maxLoadPercent < 100;
  const load = isLimited ? `, at most ${maxLoadPercent}% of a busy master's time` : '';
  const limits = `${rate}${pauses}${load}`;
  return paused ? `Paused; ${limits.charAt(0).toLowerCase()}${limits.slice(1)}` : limits;
}
