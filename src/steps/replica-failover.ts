/** Sets cluster-replica-no-failover on nodes that replicate a master whose data they lack. */

import { asFailure, ifFailed } from '../client/command.ts';
import { type Peer, peerOfLine } from '../client/peer.ts';
import { lineIn } from '../cluster/model/topology.ts';
import type { StepContext, StepOutcome } from '../context/context.ts';
import { advice, orWithFlag } from '../core/advice.ts';
import { Interrupted, TribError } from '../core/errors.ts';
import { withoutFullStop } from '../core/sentence.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { DataWait, joinLimit } from '../data-wait/wait.ts';
import { workerOfPlan } from '../data-wait/workers.ts';
import { warning } from '../events/events.ts';
import { type NodeRef, nameOfRef } from '../plan/plan.ts';
import type { ReplicaFailover } from '../plan/steps/replica-failover.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoNumber, parseInfo } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { hasBug } from '../protocol/text/releases.ts';
import { serverHas, versionOf } from '../protocol/text/server-replies.ts';
import { tryAskNodes } from '../survey/ask-node.ts';
import { fetchOwnNode } from '../survey/cluster-nodes.ts';
import { isAbsent } from '../survey/presence.ts';
import { lackingData, maySetConfig, noFailover, setBack, setUnlessAbsent } from './temporary-settings.ts';

export async function replicaFailover(
  { nodes, allow }: ReplicaFailover,
  context: StepContext,
): Promise<StepOutcome> {
  if (!allow) {
    // A node that is gone cannot be elected.
    const hold = async (node: NodeRef): Promise<void> => {
      if (!(await isAbsent(node, context))) await setUnlessAbsent(node, noFailover, 'yes', context);
    };
    await Promise.all(nodes.map(hold));
    return 'done';
  }
  // A master sends one snapshot at a time, so the progress of any node counts for all.
  const masters = new Map<string, Peer>();
  const wait = new DataWait(context, joinLimit(context, 'advance'), () =>
    nodes.map((node) => workerOfPlan(node, context, masters.get(node.id))),
  );
  const isSynchronised = await Promise.all(
    nodes.map((node) => untilSynchronised(node, { wait, masters }, context)),
  );
  const late = nodes.filter((_, index) => !isSynchronised[index]);
  // The executor restores the setting of the others.
  const names = (await lackingData(late, context)).map(nameOfRef);
  if (names.length > 0)
    throw wait.explain(
      new TribError('timeout', say`The copy for ${joinText(names.map(mention), ', ')} does not advance.`, {
        hint: orWithFlag(
          say`See the logs of the replica and its master. If the copy is only slow, raise --join-timeout. If the master may be down, see ${advice`trib check`} first.`,
          '--join-timeout',
        ),
      }),
    );
  if (await setBack(nodes, noFailover, 'no', context)) return 'done';
  throw new TribError('failed', `A replica still has ${noFailover} yes, so it would not replace its master.`);
}

interface Copies {
  readonly wait: DataWait;
  /** The master that each node was last seen to follow, by the ID of that node. */
  readonly masters: Map<string, Peer>;
}

interface Risks {
  /** IDs of nodes to hold even without a replication history. */
  readonly always: readonly string[];
  /** A new replica may have no rival in an election. */
  readonly isAlone: boolean;
  /** The cluster has any. */
  readonly hasKeys: boolean;
}

/**
 * `held`: the nodes that could win an election without the data. They would stand for it, do not have the setting yet, and report
 * the offset of their former shard or may have no rival. `unheld`: those that would need it, but deny CONFIG GET or SET. A node
 * that does not answer cannot be elected.
 */
export async function nodesToHold(
  nodes: readonly NodeRef[],
  { always, isAlone, hasKeys }: Risks,
  { pool }: Pick<StepContext, 'pool'>,
): Promise<{ readonly held: NodeRef[]; readonly unheld: NodeRef[] }> {
  const questions = [
    ['CONFIG', 'GET', noFailover],
    ['CONFIG', 'GET', 'cluster-replica-validity-factor'],
    ['INFO', 'server'],
    ['INFO', 'replication'],
  ];
  const holds = await Promise.all(
    nodes.map(async (node) => {
      const asking = pool.at(node).pipeline(questions, { repeatable: true });
      const [setting, validity, ofServer, replication] = await asking.catch(ifFailed([]));
      const offset = infoNumber(parseInfo(String(replication)), 'master_repl_offset') ?? 0;
      const server = parseInfo(String(ofServer));
      // Without that limit, even a replica that has never had a link stands for election. A bundled node does not.
      const standsEmpty =
        Array.isArray(validity) && String(validity[1]) === '0' && !serverHas(server, 'stands-only-with-data');
      const isNew = offset === 0 && !always.includes(node.id) && !(standsEmpty && hasKeys);
      const canWin = isAlone || hasBug(versionOf(server), 'keeps-foreign-offset');
      if (isNew || !canWin) return 'safe';
      if (!Array.isArray(setting)) return 'unheld';
      // "if-empty" is left as it is. It bars a replica with the offset 0, which Valkey reports until it has the new data.
      if (String(setting[1]) !== 'no') return 'safe';
      return (await maySetConfig(node, pool)) ? 'held' : 'unheld';
    }),
  );
  return {
    held: nodes.filter((_, index) => holds[index] === 'held'),
    unheld: nodes.filter((_, index) => holds[index] === 'unheld'),
  };
}

/** A replica of a master without slots may stay there for good. After this time it counts as staying. */
export const followsWithinMs = 5000;

/**
 * Waits until the node is synchronized or a master. Warns, and returns false, after a join timeout without progress.
 * Throws only Interrupted.
 */
async function untilSynchronised(node: NodeRef, copies: Copies, context: StepContext): Promise<boolean> {
  const reason = await copies.wait
    .poll(({ elapsedMs }) => whyUnsynchronised(node, elapsedMs, copies, context))
    .catch((error: unknown) => asFailure(error).message);
  if (reason === undefined) return true;
  if (context.signal.aborted) throw new Interrupted();
  context.emit(warning(say`${withoutFullStop(reason)}. Do not stop its master until it does.`));
  return false;
}

async function whyUnsynchronised(
  node: NodeRef,
  elapsedMs: number,
  { wait, masters }: Copies,
  context: StepContext,
): Promise<Text | undefined> {
  const lacking = say`${mention(node.address)} does not have the data of its master`;
  if (await isAbsent(node, context, { waitMs: 0 }))
    return (await wait.isAlive(node)) ? wait.show(lacking) : undefined;
  const views = await tryAskNodes(context.pool, [node]);
  if (!Array.isArray(views)) return wait.show(views);
  const [view] = views;
  const own = view?.lines.find(({ id }) => id === view.id);
  if (view === undefined || own?.masterId === undefined) return undefined;
  const master = await lineOfMaster(own.masterId, view.lines, context);
  if (master !== undefined) masters.set(node.id, peerOfLine(master));
  if (master?.masterId !== undefined) {
    // The node learns from gossip to follow the master of its master. On Redis 6 it never does if it has heard of
    // its master's new role before the slots' new owner.
    const hasHeard = lineIn(view, master.id)?.masterId === master.masterId;
    if (hasHeard && elapsedMs > followsWithinMs)
      await context.pool.at(node).callOrFail(['CLUSTER', 'REPLICATE', master.masterId]);
    return lacking;
  }
  if (master?.slots.length === 0) {
    const hasDecided = lineIn(view, master.id)?.slots.length === 0;
    return hasDecided || elapsedMs > followsWithinMs ? undefined : lacking;
  }
  if (view.masterLinkUp === true) return undefined;
  wait.show(say`${lacking} yet`);
  return lacking;
}

/** The master as it describes itself, since its replica may not know yet that it has lost its slots. */
async function lineOfMaster(
  id: string,
  seenByReplica: readonly NodeLine[],
  { pool }: StepContext,
): Promise<NodeLine | undefined> {
  const seen = seenByReplica.find((line) => line.id === id);
  if (seen === undefined) return undefined;
  const own = await fetchOwnNode(pool.at(peerOfLine(seen))).catch(ifFailed(undefined));
  return own?.id === id ? own : seen;
}
