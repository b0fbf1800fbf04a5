/**
 * Waits until nodes know each other after CLUSTER MEET: each lists every other under its node ID with a working link
 * to the bus port. On timeout, the error lists which node cannot reach which port.
 */
import { describeLink, type MissingLink, missingAmong } from '../../cluster/links.ts';
import { notReady, type Outcome, type StepContext, stillWaiting, waitFor } from '../../context/context.ts';
import type { WaitJoined } from '../../plan/plan.ts';
import { tryAskNodes } from '../../survey/ask-node.ts';
import { introduce } from './run.ts';

/** Interval after which unfinished handshakes are started again. */
const repeatAfterMs = 1000;

export const busPortHint =
  'Every node must reach the bus port of every other (usually its port + 10000). Check firewalls and cluster-announce-ip, -port and -bus-port.';

export interface Linking {
  /** A string is another reason to wait. */
  readonly find: (elapsedMs: number) => Promise<readonly MissingLink[] | string>;
  /** Called at once, and then once a second. */
  readonly meet: (missing: readonly MissingLink[], isFirst: boolean) => Promise<void> | undefined;
  /** The most telling reasons come first. */
  readonly giveUp: (reasons: readonly string[]) => Error;
}

export function untilLinked(context: StepContext, { find, meet, giveUp }: Linking): Promise<Outcome> {
  let nextMeetMs = 0;
  const reasonsOf = (missing: readonly MissingLink[]): string[] => {
    const telling = missing.filter(({ why }) => why !== 'unknown');
    return (telling.length > 0 ? telling : missing).map(describeLink);
  };
  const fail = (last: readonly MissingLink[] | string) =>
    giveUp(typeof last === 'string' ? [last] : reasonsOf(last));
  return waitFor(context, fail, async ({ elapsedMs }) => {
    const missing = await find(elapsedMs);
    if (typeof missing === 'string') return stillWaiting(context, missing);
    if (missing[0] === undefined) return undefined;
    stillWaiting(context, describeLink(missing[0]), missing.length);
    if (elapsedMs < nextMeetMs) return missing;
    await meet(missing, nextMeetMs === 0);
    nextMeetMs = elapsedMs + repeatAfterMs;
    return missing;
  });
}

export async function waitJoined({ nodes }: WaitJoined, context: StepContext): Promise<'done'> {
  await untilLinked(context, {
    async find() {
      const views = await tryAskNodes(context.pool, nodes);
      if (typeof views === 'string') return views;
      return missingAmong(views, nodes).filter(({ why }) => why !== 'failing');
    },
    // The step before has just sent them.
    meet: (missing, isFirst) =>
      isFirst
        ? undefined
        : introduce(
            missing.flatMap(({ from, to, why }) => (why === 'unknown' ? [[from, to]] : [])),
            context,
          ),
    giveUp(reasons) {
      const heading = `Some nodes have not joined after ${Math.round(context.joinTimeoutMs / 1000)} s:`;
      return notReady(heading, reasons, busPortHint);
    },
  });
  return 'done';
}
