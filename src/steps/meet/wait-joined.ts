/**
 * Waits until nodes know each other after CLUSTER MEET: each lists every other under its node ID with a working link
 * to the bus port. On timeout, the error lists which node cannot reach which port.
 */

import { ifFailed } from '../../client/command.ts';
import { describeLink, type MissingLink, missingAmong } from '../../cluster/addresses/links.ts';
import {
  notReady,
  type StepContext,
  type StepOutcome,
  stillWaiting,
  waitFor,
} from '../../context/context.ts';
import { hintText } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { warning } from '../../events/events.ts';
import type { NodeRef, WaitJoined } from '../../plan/plan.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { maxExtraPairs } from '../../routines/meets.ts';
import { tryAskNodes } from '../../survey/ask-node.ts';
import { askFailedIds } from '../../survey/presence.ts';
import type { Sidecar } from '../../survey/sidecar.ts';
import type { Group } from './addresses.ts';
import { untilClientAddressesSpread } from './client-addresses.ts';
import { findWrongSource, refuseSidecar, suspectSidecar, withSuspicion } from './diagnose.ts';
import { connect } from './run.ts';

/** Interval after which unfinished handshakes are started again. */
const repeatAfterMs = 1000;
/** By then, an address that was merely outdated has been replaced. */
const diagnoseAfterMs = 4000;
const stalledMs = 5000;

export const busPortHint =
  'Every node must reach the bus port of every other (usually its port + 10000). Check firewalls and cluster-announce-ip, -port and -bus-port. With tls-cluster, each must accept the certificates of the others, also as clients.';

interface Links extends Group {
  readonly missing: readonly MissingLink[];
}

export interface Linking {
  /** A text is another reason to wait. */
  readonly find: (elapsedMs: number) => Promise<Links | Text>;
  /** Called at once, and then once a second. */
  readonly meet: (links: Links, isFirst: boolean) => Promise<void>;
  /** The most telling reasons come first. */
  readonly giveUp: (reasons: readonly Text[]) => Error;
}

function areLinks(found: Links | Text): found is Links {
  return typeof found === 'object' && 'missing' in found;
}

export function untilLinked(context: StepContext, { find, meet, giveUp }: Linking): Promise<StepOutcome> {
  let nextMeetMs = 0;
  let sidecar: Sidecar | undefined;
  const hasJustStalled = watchProgress();
  const reasonsOf = (missing: readonly MissingLink[]): Text[] => {
    const telling = missing.filter(({ why }) => why !== 'unknown');
    return (telling.length > 0 ? telling : missing).map(describeLink);
  };
  const fail = (last: Links | Text) =>
    withSuspicion(giveUp(areLinks(last) ? reasonsOf(last.missing) : [last]), sidecar);
  return waitFor(context, fail, async ({ elapsedMs }) => {
    const links = await find(elapsedMs);
    if (!areLinks(links)) return stillWaiting(context, links);
    const { missing } = links;
    if (missing[0] === undefined) {
      await untilClientAddressesSpread(links.nodes, context);
      return undefined;
    }
    stillWaiting(context, describeLink(missing[0]), missing.length);
    if (elapsedMs < nextMeetMs) return links;
    if (elapsedMs >= diagnoseAfterMs) await refuseSidecar(links, context.pool);
    const isOverdue = elapsedMs >= diagnoseAfterMs && links.hasMoved !== true;
    const fault =
      isOverdue && (await findWrongSource(missing, links, context.pool).catch(ifFailed(undefined)));
    if (fault)
      throw new TribError('timeout', say`The nodes cannot connect to each other: ${fault.cause}.`, {
        hint: say`${fault.remedy}.`,
      });
    // A node that has failed is accepted again only after a while.
    if (missing.some(({ why }) => why !== 'failing') && hasJustStalled(missing.length, elapsedMs)) {
      sidecar = await suspectSidecar(links, context.pool);
      const cause = sidecar ? say`${sidecar.message} ${hintText(sidecar.remedies, ' ')}` : busPortHint;
      const limit = `trib waits up to ${Math.round(context.joinTimeoutMs / 1000)} s (--join-timeout).`;
      context.emit(warning(say`${reasonsOf(missing)[0] ?? ''}. ${cause} ${limit}`));
    }
    await meet(links, nextMeetMs === 0);
    nextMeetMs = elapsedMs + repeatAfterMs;
    return links;
  });
}

/** The result is true once, when no link has come up for a while. A port may still be opened, as by a network policy. */
function watchProgress(): (missing: number, elapsedMs: number) => boolean {
  let [fewest, sinceMs, isTold] = [Number.POSITIVE_INFINITY, 0, false];
  return (missing, elapsedMs) => {
    if (missing < fewest) [fewest, sinceMs] = [missing, elapsedMs];
    if (isTold || elapsedMs - sinceMs < stalledMs) return false;
    isTold = true;
    return true;
  };
}

export async function waitJoined(step: WaitJoined, context: StepContext): Promise<'done'> {
  let { nodes } = step;
  await untilLinked(context, {
    async find() {
      const views = await tryAskNodes(context.pool, nodes);
      if (Array.isArray(views))
        return { nodes, views, missing: missingAmong(views, nodes).filter(({ why }) => why !== 'failing') };
      // A running cluster tells a failed member of the others when it returns.
      if (context.plan.operation === 'create') return views;
      const failed = await askFailedIds(nodes, context.pool);
      nodes = nodes.filter(({ id }) => !failed.has(id));
      return views;
    },
    async meet(links, isFirst) {
      // The step before has just sent them.
      if (isFirst) return;
      const strangers = links.missing.filter(({ why }) => why === 'unknown').slice(0, maxExtraPairs);
      const pairs = strangers.map(({ from, to }) => [from, to] as const);
      await connect(pairs, links, context, 0).catch(ifFailed(undefined));
    },
    giveUp(reasons) {
      const heading = `Some nodes have not joined after ${Math.round(context.joinTimeoutMs / 1000)} s:`;
      return notReady(heading, reasons, busPortHint);
    },
  });
  warnOfFailed(
    step.nodes.filter((node) => !nodes.includes(node)),
    context,
  );
  return 'done';
}

/** For the members that a wait has passed over. */
export function warnOfFailed(members: readonly NodeRef[], { emit }: StepContext): void {
  for (const member of members)
    emit(
      warning(
        say`${mention(member)} is unreachable. It learns of new nodes from the others when it returns, but ignores one that was removed within the last 60 s.`,
      ),
    );
}
