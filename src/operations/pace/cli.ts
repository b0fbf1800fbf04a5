/** Runs `trib pace`: shows the jobs that run on a cluster and changes their pace. */

import { seedsOf } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { TribError } from '../../core/errors.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { EVENTS_VERSION } from '../../runtime/events.ts';
import { describeJob } from '../../runtime/jobs/job-text.ts';
import type { PaceChange } from '../../runtime/jobs/messages.ts';
import { changePace, type PacedJob } from './run.ts';
import { paceText } from './text.ts';

export interface PaceFlags {
  readonly rate?: number | undefined;
  readonly 'max-pause'?: number | undefined;
  readonly 'max-load'?: number | undefined;
  readonly pause: boolean;
  readonly continue: boolean;
}

export async function runPace(
  words: readonly string[],
  flags: PaceFlags,
  openSession: OpenSession,
): Promise<void> {
  const seeds = seedsOf(words);
  const session = await openSession(seeds);
  const { credentials, tls, client } = session;
  const change = changeOf(flags);
  const jobs = await changePace({ seeds, change, credentials, tls, client });
  if (jobs.length === 0 && change !== undefined) {
    const [seed] = seeds;
    throw new TribError('failed', 'No trib is changing this cluster, so there is no pace to set.', {
      hint: `Set the pace when you start a job: trib reshard ${seed === undefined ? 'HOST:PORT' : formatAddress(seed)} --rate N --max-pause MS. Jobs whose ACL user has no access to Pub/Sub channels are not found.`,
    });
  }
  if (session.mode === 'json') session.write(`${JSON.stringify({ ok: true, jobs }, undefined, 2)}\n`);
  else if (session.mode === 'events')
    session.write(`${JSON.stringify({ v: EVENTS_VERSION, type: 'jobs', jobs })}\n`);
  else if (jobs.length === 0) session.write('No trib is changing this cluster.\n');
  else session.write(jobs.flatMap(linesOf).join(''));
}

/** Returns undefined if no flag changes the pace. */
function changeOf(flags: PaceFlags): PaceChange | undefined {
  const { rate, pause } = flags;
  const maxPauseMs = flags['max-pause'];
  const maxLoadPercent = flags['max-load'];
  const change: PaceChange = {
    ...(pause || flags.continue ? { paused: !flags.continue } : {}),
    ...(rate === undefined ? {} : { keysPerSecond: rate === 0 ? null : rate }),
    ...(maxPauseMs === undefined ? {} : { maxPauseMs }),
    ...(maxLoadPercent === undefined ? {} : { maxLoadPercent }),
  };
  return Object.keys(change).length === 0 ? undefined : change;
}

function linesOf(job: PacedJob): string[] {
  const { keys, keysPerSecond, limits, givesWayOn, notes } = job;
  const total = keys.total === null ? '' : ` of ${keys.total}`;
  return [
    `${describeJob(job, Date.now())}\n`,
    `  ${keys.done}${total} keys moved, ${keysPerSecond} a second. ${paceText(limits)}.\n`,
    ...(givesWayOn.length === 0 || limits.paused
      ? []
      : [`  It gives way to the clients of ${givesWayOn.map(formatAddress).join(', ')}.\n`]),
    ...notes.map((note) => `  ${note}\n`),
  ];
}
