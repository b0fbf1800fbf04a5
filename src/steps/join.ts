/**
 * Adds a new node to a running cluster. It sends a MEET to every member: gossip would take longer, and does not add a
 * node that a member has just forgotten (cluster.c clusterBlacklistExists); MEET does.
 */
import { OtherServer } from '../client/proof.ts';
import { isSettled } from '../cluster/merge.ts';
import type { NodeView } from '../cluster/topology.ts';
import { type StepContext, stillWaiting, waitFor } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import type { NodeRef } from '../plan/plan.ts';
import type { Join } from '../plan/steps/join.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { askNode, tryAskNodes } from '../survey/ask-node.ts';
import { sendMeets } from './meet/run.ts';

/** Interval after which unfinished handshakes are started again. */
const repeatAfterMs = 1000;

interface Member {
  readonly member: NodeRef;
  /** Undefined if it does not answer. */
  readonly view: NodeView | undefined;
  /** Set if another server answers in its place. */
  readonly displaced?: OtherServer | undefined;
}

interface MissingLink {
  readonly member: NodeRef;
  readonly reason: string;
  /** True if one of the nodes does not know the other at all. */
  readonly unknown: boolean;
}

export async function join(step: Join, context: StepContext): Promise<'done' | 'already'> {
  let nextMeetMs = 0;
  let displaced: OtherServer | undefined;
  const giveUp = (reason: string) =>
    displaced ??
    new TribError('timeout', `${formatAddress(step.node.address)} has not joined the cluster: ${reason}.`, {
      hint: 'Every node must reach the bus port of every other (usually its port + 10000). Check firewalls and cluster-announce-ip, -port and -bus-port. A removed node cannot rejoin for 60 s.',
    });
  return waitFor(context, giveUp, async ({ elapsedMs }) => {
    const own = await tryAskNodes(context.pool, [step.node]);
    if (typeof own === 'string') return own;
    const answers = await Promise.all(step.members.map((member) => askMember(member, context)));
    const members = stillMembers(answers, own);
    displaced = members.find((member) => member.displaced !== undefined)?.displaced;
    const missing = missingLinks(step.node, own[0], members);
    const [example] = missing;
    if (example === undefined) return undefined;
    stillWaiting(context, example.reason, missing.length);
    if (elapsedMs >= nextMeetMs) {
      nextMeetMs = elapsedMs + repeatAfterMs;
      const unknown = missing.filter((link) => link.unknown);
      await sendMeets(
        unknown.map(({ member }) => [step.node, member] as const),
        context,
      );
    }
    return example.reason;
  });
}

async function askMember(member: NodeRef, { pool }: StepContext): Promise<Member> {
  try {
    return { member, view: await askNode(pool, member) };
  } catch (error) {
    if (!(error instanceof TribError) || error.code === 'auth') throw error;
    return { member, view: undefined, displaced: error instanceof OtherServer ? error : undefined };
  }
}

/**
 * Drops members that have left since the plan was made: a MEET would add them again. A member is known to another
 * node and not marked as failed; a single member is always kept.
 */
function stillMembers(members: readonly Member[], own: readonly NodeView[]): Member[] {
  if (members.length === 1) return [...members];
  const views = [...own, ...members.flatMap(({ view }) => view ?? [])];
  return members.filter(({ member }) =>
    views.some((view) => {
      const line = view.lines.find(({ id }) => id === member.id);
      return view.id !== member.id && line !== undefined && isSettled(line) && !line.flags.includes('fail');
    }),
  );
}

function missingLinks(node: NodeRef, own: NodeView | undefined, members: readonly Member[]): MissingLink[] {
  return members.flatMap(({ member, view }): MissingLink[] => {
    if (view === undefined) {
      const reason = `${formatAddress(member.address)} does not answer`;
      return [{ member, reason, unknown: false }];
    }
    const there = linkOf(own, node, member);
    const back = linkOf(view, member, node);
    const reason = there?.reason ?? back?.reason;
    if (reason === undefined) return [];
    return [{ member, reason, unknown: there?.unknown === true || back?.unknown === true }];
  });
}

/** The problem with the link from one node to another, as the first one sees it. */
function linkOf(
  view: NodeView | undefined,
  from: NodeRef,
  to: NodeRef,
): { readonly reason: string; readonly unknown: boolean } | undefined {
  const line = view?.lines.find((candidate) => candidate.id === to.id && isSettled(candidate));
  const [a, b] = [formatAddress(from.address), formatAddress(to.address)];
  if (line === undefined)
    return { reason: `${a} does not know ${b} (bus port ${to.busPort}) yet`, unknown: true };
  if (line.linkState === 'connected') return undefined;
  return { reason: `${a} is not connected to the bus port ${to.busPort} of ${b}`, unknown: false };
}
