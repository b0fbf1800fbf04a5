/**
 * Encodes the messages between running jobs and processes that query them: JSON on Pub/Sub channels of the cluster.
 * Anyone can publish there, so malformed messages are ignored.
 */

import * as v from 'valibot';
import { integer, tryParseJson } from '../core/schema.ts';
import type { RunningJob } from '../plan/job-reports.ts';
import { planOperations } from '../plan/plan.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import type { PaceLimits } from '../throttle/pace.ts';

/** Channel on which every running job listens. */
export const jobsChannel = '__trib__:jobs';
/** Prefix of the channels for answers. */
export const answersPrefix = '__trib__:answers:';

/** Raised when a field changes its meaning. Jobs ignore questions of other versions. */
const MESSAGE_VERSION = 1;

/** Changes to the pace of a job; missing fields stay unchanged. */
export type PaceChange = Partial<PaceLimits>;

export interface Question {
  readonly answerTo: string;
  /** Undefined: only describe the job. */
  readonly change?: PaceChange;
}

export interface Answer {
  readonly job: RunningJob;
  /** Slots that the job changes. */
  readonly slots: readonly SlotRange[];
  /** Limitations of the change, a sentence each. */
  readonly notes: readonly string[];
}

export const longestPauseMs = 60_000;
export const maxKeysPerSecond = 100_000_000;

export function encodeMessage(message: Question | Answer): string {
  return JSON.stringify({ v: MESSAGE_VERSION, ...message });
}

/** Undefined if the text is not a question. */
export function parseQuestion(text: string): Question | undefined {
  const change = v.object({
    paused: v.exactOptional(v.boolean()),
    keysPerSecond: v.exactOptional(v.nullable(integer(1, maxKeysPerSecond))),
    maxPauseMs: v.exactOptional(integer(1, longestPauseMs)),
    maxLoadPercent: v.exactOptional(integer(1, 100)),
  });
  const answerTo = v.pipe(v.string(), v.startsWith(answersPrefix));
  return parseMessage(text, v.object({ answerTo, change: v.exactOptional(change) }));
}

/** Undefined if the text is not an answer. */
export function parseAnswer(text: string): Answer | undefined {
  // A job with an unreadable figure is still a running job.
  const count = v.fallback(v.pipe(v.number(), v.finite()), 0);
  const countOrNull = v.fallback(v.nullable(v.pipe(v.number(), v.finite())), null);
  const job = v.object({
    id: v.string(),
    operation: v.picklist(planOperations),
    startedAt: v.pipe(
      v.string(),
      v.check((time) => !Number.isNaN(Date.parse(time))),
    ),
    host: v.string(),
    pid: count,
    slots: v.object({ done: count, total: count }),
    keys: v.object({ done: count, total: countOrNull }),
    keysPerSecond: count,
    limits: v.object({
      paused: v.fallback(v.boolean(), false),
      keysPerSecond: countOrNull,
      maxPauseMs: countOrNull,
      maxLoadPercent: countOrNull,
    }),
    givesWayOn: v.fallback(v.array(v.object({ host: v.string(), port: integer(0, 65_535) })), []),
  });
  const slots = v.array(v.object({ first: integer(0, 16_383), last: integer(0, 16_383) }));
  return parseMessage(text, v.object({ job, slots, notes: v.array(v.string()) }));
}

function parseMessage<T>(text: string, body: v.GenericSchema<unknown, T>): T | undefined {
  return tryParseJson(text, v.object({ v: v.literal(MESSAGE_VERSION) })) && tryParseJson(text, body);
}
