/**
 * Waits for the master of a new replica: until it answers, and until the replica has asked it for the data. CLUSTER REPLICATE needs
 * only the bus, so it succeeds although a firewall keeps the replica from the client port. The copy itself is not awaited.
 */

import { ifFailed } from '../client/command.ts';
import { listedIp } from '../cluster/addresses/listed-addresses.ts';
import { clientPortRemedy } from '../cluster/addresses/paths.ts';
import { lacksPasswordOf } from '../cluster/checks/drift.ts';
import { lineIn, type NodeView } from '../cluster/model/topology.ts';
import { type StepContext, stillWaiting, waitFor } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { warning } from '../events/events.ts';
import { type NodeRef, nameOfRef } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { mention } from '../protocol/text/addresses.ts';
import { askNode, tryAskNodes } from '../survey/ask-node.ts';
import { fetchNodes } from '../survey/cluster-nodes.ts';
import { presenceOf } from '../survey/presence.ts';

/** Linux repeats a SYN after 1, 3 and 7 s. */
const limitMs = 8000;
/** Most replicas have connected by then, so that settings and statistics need not be read. */
const inquireAfterMs = 300;
const answering = { timeoutMs: 1000 };

/** For a replica that is about to leave its master for this one. Throws a TribError once the cluster has marked that as failed. */
export async function untilMasterAnswers(
  node: NodeRef,
  master: NodeRef,
  context: StepContext,
): Promise<void> {
  const refusal = (code: 'failed' | 'timeout', reason: string) =>
    new TribError(
      code,
      say`${mention(node)} was not made a replica of ${mention(master)}, which ${reason}.`,
      {
        hint: say`See: ${advice`trib check ${nameOfRef(node)}`}`,
      },
    );
  await waitFor(
    context,
    (reason: string) => refusal('timeout', reason),
    async () => {
      const lines = await fetchNodes(context.pool.at(node), answering).catch(ifFailed([]));
      const marked = lines.find(({ id, flags }) => id === master.id && flags.includes('fail'));
      const answers = (await presenceOf(master, context, answering)) === 'there';
      // A master that has returned keeps the mark for a while. One that is cut off loses its slots.
      if (marked !== undefined && (!answers || marked.slots.length === 0))
        throw refusal('failed', 'has failed');
      if (marked !== undefined) return 'is marked as failed';
      return answers ? undefined : 'does not answer';
    },
  );
}

/** Throws a TribError ("timeout"). Leaves nodes that fail or change their role to the later steps. */
export async function untilMasterIsReached(
  node: NodeRef,
  master: NodeRef,
  context: StepContext,
): Promise<void> {
  const siblings = stepsOf(context.plan.steps, 'replicate')
    .filter((step) => step.master.id === master.id && step.node.id !== node.id)
    .map((step) => step.node);
  const hasReached = watchAttempts(node, master, context);
  const giveUp = ({ replication }: NodeView) =>
    new TribError(
      'timeout',
      say`${mention(node)} is a replica now, but has not reached its master at ${mention(replication.source ?? master.address)} within ${limitMs / 1000} s.`,
      { hint: `${clientPortRemedy}, and see the log of the replica. It keeps trying.` },
    );
  await waitFor({ ...context, joinTimeoutMs: limitMs }, giveUp, async ({ elapsedMs }) => {
    const views = await tryAskNodes(context.pool, [master, node, ...siblings]);
    if (!Array.isArray(views)) return undefined;
    const [ofMaster, own] = views as [NodeView, NodeView];
    const unlinked = views.filter(
      (view) => view.masterLinkUp === false && lineIn(view, view.id)?.masterId === master.id,
    );
    const isCopying = own.replication.syncing || (ofMaster.replication.copies ?? 0) >= unlinked.length;
    if (!unlinked.includes(own) || isCopying || ofMaster.masterLinkUp !== undefined) return undefined;
    if (elapsedMs < inquireAfterMs) return own;
    if (listedIp(own, master.id) === undefined || (await hasReached().catch(ifFailed(true))))
      return undefined;
    stillWaiting(context, say`${mention(node)} has not reached its master yet`);
    return own;
  });
}

/** The result tells whether the master has seen the replica. A refused login is only a warning: scripts set masterauth after they have added the node. */
function watchAttempts(node: NodeRef, master: NodeRef, { pool, emit }: StepContext): () => Promise<boolean> {
  let first: NodeView | undefined;
  return async () => {
    const ask = (one: NodeRef) => askNode(pool, one, { settings: true, waitMs: 0 });
    const [own, view] = await Promise.all([ask(node), ask(master)]);
    first ??= view;
    const hasChanged = (field: string): boolean => view.info?.get(field) !== first?.info?.get(field);
    // A copy that fails at once has reached the master too.
    if (hasChanged('sync_full') || hasChanged('sync_partial_ok')) return true;
    // The first PING of a replica with the right password counts as NOAUTH too.
    const refusals = ['WRONGPASS', 'NOPERM', ...(own.settings?.get('masterauth') ? [] : ['NOAUTH'])];
    const isRefused = refusals.some((error) => hasChanged(`errorstat_${error}`));
    if (!isRefused && !lacksPasswordOf({ view: own }, { view })) return false;
    emit(
      warning(
        say`${mention(node)} gets no data from ${mention(master)} yet, which refuses logins. Check masteruser and masterauth of the replica.`,
      ),
    );
    return true;
  };
}
