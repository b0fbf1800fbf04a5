/**
 * Adds a new node to a running cluster. It sends a MEET to every member: gossip would take longer, and does not add a
 * node that a member has just forgotten (cluster.c clusterBlacklistExists); MEET does.
 */

import { ifFailed } from '../client/command.ts';
import { OtherServer } from '../client/proof.ts';
import { pinOf } from '../cluster/addresses/endpoints.ts';
import { missingLinks } from '../cluster/addresses/links.ts';
import { knownIp } from '../cluster/addresses/listed-addresses.ts';
import { otherNetworkFault } from '../cluster/addresses/paths.ts';
import { isSettled } from '../cluster/model/merge.ts';
import type { NodeView } from '../cluster/model/topology.ts';
import { lineIn } from '../cluster/model/topology.ts';
import type { StepContext, StepOutcome } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { warning } from '../events/events.ts';
import { type NodeRef, nameOfRef } from '../plan/plan.ts';
import type { Join } from '../plan/steps/join.ts';
import { mention } from '../protocol/text/addresses.ts';
import { askNode, tryAskNodes } from '../survey/ask-node.ts';
import { askNetwork } from '../survey/peer-address.ts';
import { refuseFailed } from '../survey/presence.ts';
import { connect } from './meet/run.ts';
import { busPortHint, untilLinked, warnOfFailed } from './meet/wait-joined.ts';

interface Member {
  readonly member: NodeRef;
  /** Undefined if it does not answer. */
  readonly view: NodeView | undefined;
  /** Set if another server answers in its place. */
  readonly displaced?: OtherServer | undefined;
}

export async function join({ node, members }: Join, context: StepContext): Promise<StepOutcome> {
  let displaced: OtherServer | undefined;
  let failed: NodeRef[] = [];
  const outcome = await untilLinked(context, {
    async find() {
      const own = await tryAskNodes(context.pool, [node]);
      if (!Array.isArray(own)) {
        await refuseFailed(node, members, context.pool);
        return own;
      }
      const asked = await Promise.all(members.map((member) => askMember(member, context)));
      const present = stillMembers(asked, own);
      const isMarked = ({ id }: NodeRef) =>
        present.some(({ view }) => view && lineIn(view, id)?.flags.includes('fail'));
      failed = asked.flatMap((one) => (!present.includes(one) && isMarked(one.member) ? one.member : []));
      displaced = present.find((member) => member.displaced !== undefined)?.displaced;
      const missing = present
        .flatMap(({ member, view }) =>
          view === undefined
            ? []
            : [...missingLinks(own[0] as NodeView, node, [member]), ...missingLinks(view, member, [node])],
        )
        .filter(({ why }) => why !== 'failing');
      const silent = present.find(({ view }) => view === undefined)?.member;
      if (missing.length === 0 && silent !== undefined) return say`${mention(silent)} does not answer`;
      const nodes = [node, ...present.flatMap(({ member, view }) => (view === undefined ? [] : member))];
      return { missing, nodes, views: [...own, ...present.flatMap(({ view }) => view ?? [])] };
    },
    meet(links) {
      const strangers = links.missing.flatMap(({ from, to, why }) =>
        why === 'disconnected' ? [] : from === node ? to : from,
      );
      return connect(
        Array.from(new Set(strangers), (member) => [node, member]),
        links,
        context,
      );
    },
    giveUp: ([reason = '']) =>
      displaced ??
      new TribError('timeout', say`${mention(node)} has not joined the cluster: ${reason}.`, {
        hint: `${busPortHint} A removed node cannot rejoin for 60 s.`,
      }),
  });
  warnOfFailed(failed, context);
  await warnOfOtherNetwork(node, members, context).catch(ifFailed(undefined));
  return outcome;
}

/** Only the first packets of the members show that their hosts are in the network of the new node too. */
async function warnOfOtherNetwork(
  node: NodeRef,
  members: readonly NodeRef[],
  { pool, emit }: StepContext,
): Promise<void> {
  const network = await askNetwork(pool.at(node));
  if (network === undefined || pinOf(network) === undefined) return;
  const views = await tryAskNodes(pool, [node, ...members]);
  if (!Array.isArray(views)) return;
  const [own, ...others] = views as [NodeView, ...NodeView[]];
  const [fault] = members.flatMap(({ id }) => {
    const [seen, usual] = [lineIn(own, id)?.ip, knownIp(others, id)];
    return (seen && usual && otherNetworkFault({ name: nameOfRef(node), network }, seen, usual)) || [];
  });
  if (fault)
    emit(warning(say`Clients get different addresses from the new node: ${fault.cause}. ${fault.remedy}.`));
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
  return members.filter(({ member, view }) => {
    const lines = views.flatMap((other) => (other.id === member.id ? [] : (lineIn(other, member.id) ?? [])));
    const alive = lines.filter((line) => !line.flags.includes('fail'));
    // A node that the others have forgotten does not learn of later failures.
    return alive.some(isSettled) && (view !== undefined || alive.length === lines.length);
  });
}
