/** Describes running jobs in messages. */
import { roughly } from '../core/duration.ts';
import type { RunningJob } from '../plan/job-reports.ts';

/** "A reshard has been running since 16:40 (2 min) on web1, process 4711: 1200 of 5461 slots are moved." */
export function describeJob(job: RunningJob, nowMs: number): string {
  const { operation, startedAt, host, pid, slots } = job;
  const started = new Date(startedAt);
  const time = [started.getHours(), started.getMinutes()]
    .map((part) => String(part).padStart(2, '0'))
    .join(':');
  const done = slots.total === 0 ? '' : `: ${slots.done} of ${slots.total} slots are moved`;
  const article = /^[aeiou]/.test(operation) ? 'An' : 'A';
  const since = `since ${time} (${roughly(nowMs - started.getTime())})`;
  return `${article} ${operation} has been running ${since} on ${host}, process ${pid}${done}.`;
}
