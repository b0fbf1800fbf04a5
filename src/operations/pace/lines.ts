/** Output of `trib pace`: each job with its progress and limits. */

import { counted } from '../../core/counted.ts';
import { describeJob } from '../../jobs/job-text.ts';
import type { RunningJob } from '../../plan/job-reports.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { PacedJob } from './run.ts';

export function linesOf(job: PacedJob): string[] {
  const { keys, keysPerSecond, limits, givesWayOn, notes } = job;
  const total = keys.total === null ? '' : ` of ${keys.total}`;
  return [
    describeJob(job, Date.now()),
    `  ${keys.done}${total} keys ${job.operation === 'delete-keys' ? 'deleted' : 'moved'}, ${keysPerSecond} a second. ${paceText(limits)}.`,
    ...(givesWayOn.length === 0 || limits.paused
      ? []
      : [`  It is throttled to leave time for the clients of ${givesWayOn.map(formatAddress).join(', ')}.`]),
    ...notes.map((note) => `  ${note}`),
  ];
}

/** "Paused; at most 2000 keys a second, pauses up to 5 ms, at most 15% of a busy master's time" */
function paceText({ paused, keysPerSecond, maxPauseMs, maxLoadPercent }: RunningJob['limits']): string {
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
