/**
 * Restarts one node. Only the process with the run ID of the plan is restarted, only while it answers and the cluster
 * can spare it, and only after every node knows that it has no slots: a master that returned empty would empty its replicas.
 */

import { comparedSettings } from '../../cluster/checks/drift.ts';
import {
  isLoneMaster,
  isPersistent,
  lastingKeys,
  refuseRisks,
  whyUnsteady,
} from '../../cluster/checks/restart-risks.ts';
import { describeState, isAlone, isUp } from '../../cluster/model/node-state.ts';
import {
  type ClusterNode,
  homeAddressOf,
  nameOfNode,
  namesOf,
  nodeById,
  replicasOf,
  type Topology,
} from '../../cluster/model/topology.ts';
import { type StepContext, type StepOutcome, stillWaiting } from '../../context/context.ts';
import { advice, orWithFlag } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { formatDuration } from '../../core/duration.ts';
import { Interrupted, TribError, textOfError } from '../../core/errors.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { note } from '../../events/events.ts';
import { type Restart, restartedNode } from '../../plan/steps/restart.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { nameOfServer } from '../../protocol/text/server-replies.ts';
import { askInfo } from '../../survey/removals.ts';
import { copyInFull, fullCopiesFor } from './full-copy.ts';
import { type Farewell, lastLook, refuseLoss, refuseOpenNode } from './losses.ts';
import { type Observer, observing } from './observer.ts';
import { handOver, whyUnfit } from './roles.ts';
import { save } from './save.ts';
import { askNodeSetup, refuseOtherSetup } from './unsaved-setup.ts';

/** The cluster may promote a node again right after it has handed over. */
const maxHandOvers = 3;

export function restart(step: Restart, context: StepContext): Promise<StepOutcome> {
  return observing(step.node, context, async (observer) => {
    await untilEarlierOrdersEnd(step, observer);
    const isLone =
      restartedNode(step, observer.topology) === undefined && isLoneMaster(observer.topology, observer.node);
    const earlier = isLone ? await askInfo(context.pool.at(observer.node)) : undefined;
    if (restartedNode(step, observer.topology) !== undefined || !(await prepare(step, observer))) {
      await untilReady(step, { keys: step.keys, isEarlier: true }, observer);
      await copyInFull(observer.node, observer);
      return 'already';
    }
    const { topology: before, node } = observer;
    const farewell = isLone ? await lastLook(earlier, observer) : undefined;
    const setup = await askNodeSetup(node, observer);
    const copies = await fullCopiesFor(node, observer);
    await order(step, observer);
    if (!(await untilRestarted(step, observer))) {
      observer.context.options.pendingRestarts?.remove(node.id);
      refuseOtherRestarts(before, observer);
      throw new TribError(
        'failed',
        say`The command succeeded, but ${mention(observer.name)} was not restarted: it has the same run ID.`,
        {
          hint: orWithFlag(
            'The command must restart the node that TRIB_NODE_HOST and TRIB_NODE_PORT name. If it only orders a restart that begins later, raise --join-timeout.',
            '--join-timeout',
          ),
        },
      );
    }
    await untilReady(step, { keys: lastingKeys(node), farewell, isEarlier: false }, observer);
    await copyInFull(observer.node, observer, copies);
    await refuseOtherSetup(setup, observer);
    noteOtherSettings(node, observer);
    await observer.until(
      (topology) => {
        refuseOtherRestarts(before, observer);
        return whyUnsteady(topology);
      },
      say`${mention(observer.name)} is back, but the cluster has not settled`,
    );
    return 'done';
  });
}

/** A command outlives the trib that started it, and its effect may come after its end. */
async function untilEarlierOrdersEnd(step: Restart, observer: Observer): Promise<void> {
  const { pendingRestarts } = observer.context.options;
  await observer.until(({ nodes }) => {
    for (const node of nodes) {
      const pid = pendingRestarts?.find(node.id)?.pid;
      if (pid !== undefined)
        return say`the command of an earlier run for ${mention(node)} still runs as process ${pid}`;
    }
    return undefined;
  }, 'The restart cannot continue');
  if (!isUp(observer.node) || pendingRestarts?.find(step.node.id)?.runId === step.runId)
    await untilRestarted(step, observer);
}

/** Returns when the latest survey allows the restart; false if the node has been restarted already. */
async function prepare(step: Restart, observer: Observer): Promise<boolean> {
  const isRestarted = (): boolean => restartedNode(step, observer.topology) !== undefined;
  for (let handOvers = 0; ; handOvers++) {
    await observer.until(
      () => (isRestarted() ? undefined : whyNotNow(observer)),
      say`${mention(observer.name)} cannot be restarted safely`,
    );
    if (isRestarted()) return false;
    const { node, topology } = observer;
    refuseRisks(topology, [node], {
      allowDowntime: step.downtime,
      allowDataLoss: observer.context.options.allowDataLoss,
    });
    if (node.slotCount === 0) return true;
    if (isLoneMaster(topology, node)) {
      if (isPersistent(node)) await save(observer);
      return true;
    }
    if (handOvers === maxHandOvers)
      throw new TribError(
        'unsafe',
        say`${mention(observer.name)} is a master again after ${handOvers} failovers, so it was not restarted.`,
        {
          hint: say`See ${observer.checkCommand}.`,
        },
      );
    await handOver(observer);
  }
}

function whyNotNow(observer: Observer): Text | undefined {
  const { node, topology } = observer;
  const successors = node.slotCount === 0 ? [] : replicasOf(topology, node.id);
  const reasons = successors.map((replica) => whyUnfit(replica, observer));
  return whyUnsteady(topology, node.id) ?? (reasons.includes(undefined) ? undefined : reasons[0]);
}

async function order({ runId }: Restart, observer: Observer): Promise<void> {
  const { node, name, limit, context } = observer;
  if (context.signal.aborted) throw new Interrupted();
  observer.ignoreInterrupts();
  stillWaiting(context, say`the command for ${mention(name)} runs`);
  const timeout = new AbortController();
  const overdue = new Error();
  try {
    // A command such as `systemctl restart` ends only when the node has saved and loaded its data.
    const running = context.options.restartNode?.(
      { id: node.id, ...homeAddressOf(node), runId },
      timeout.signal,
    );
    await observer.beginWait().during(Promise.resolve(running), () => overdue);
  } catch (cause) {
    const hint = say`If ${mention(name)} is down now, start it; see ${observer.checkCommand}.`;
    if (cause === overdue) timeout.abort();
    if (timeout.signal.aborted)
      throw new TribError(
        'timeout',
        say`The command for ${mention(name)} did not end within ${formatDuration(limit.timeoutMs)}.`,
        {
          hint: orWithFlag(say`${hint} To wait longer, raise --restart-timeout.`, '--restart-timeout'),
        },
      );
    observer.context.options.pendingRestarts?.remove(node.id);
    throw new TribError('failed', say`The command for ${mention(name)} failed: ${textOfError(cause)}`, {
      hint,
      cause,
    });
  }
}

/** Waits for a new run ID. Returns false if the old process still answers after the join timeout. */
async function untilRestarted(step: Restart, observer: Observer): Promise<boolean> {
  const stopTimeoutMs = Math.min(observer.context.joinTimeoutMs, observer.limit.timeoutMs);
  await observer.until(
    (topology, elapsedMs) => {
      const { node, name } = observer;
      if (restartedNode(step, topology) !== undefined) return undefined;
      if (node.view !== undefined)
        return elapsedMs < stopTimeoutMs ? say`${mention(name)} has not stopped yet` : undefined;
      refuseNewIdentity(observer);
      return say`${mention(name)} ${describeState(topology, node)}`;
    },
    'A node has not returned',
    'No further node was restarted. Read its log, and start it.',
  );
  return restartedNode(step, observer.topology) !== undefined;
}

function refuseNewIdentity({ topology, name, node }: Observer): void {
  if (!topology.outsiders?.some((other) => nameOfNode(other) === name && isAlone(other))) return;
  throw new TribError(
    'failed',
    say`${mention(name)} has returned with another node ID than ${node.id.slice(0, 8)}: it has lost its nodes.conf.`,
    {
      hint: say`No further node was restarted. Keep cluster-config-file across restarts. To bring the node back, see ${advice`trib check ${nameOfNode({ address: topology.seed })},${name}`}.`,
    },
  );
}

interface Before {
  /** The number of keys without a time to live. */
  readonly keys: number;
  readonly farewell?: Farewell | undefined;
  /** An earlier run has restarted the node. */
  readonly isEarlier: boolean;
}

async function untilReady(step: Restart, before: Before, observer: Observer): Promise<void> {
  await observer.until(
    (topology) => {
      const { node, name } = observer;
      refuseOpenNode(step, observer, before.isEarlier);
      return isUp(node) ? observer.whyBehind(node) : say`${mention(name)} ${describeState(topology, node)}`;
    },
    'A node was restarted, but is not ready',
    'No further node was restarted. Read its log: a replica needs masterauth, and a version that reads the data of its master.',
  );
  const { id, address, view } = observer.node;
  observer.context.options.pendingRestarts?.remove(id);
  if (view !== undefined)
    observer.context.emit({
      type: 'node-restarted',
      id,
      node: address,
      server: nameOfServer(view),
      keys: view.keyCount,
    });
  // A master that was promoted after its start has the data of its predecessor.
  if (observer.node.slotCount > 0 && (step.downtime || view?.replication.former === undefined))
    await refuseLoss(before.keys, before.farewell, observer);
}

/** trib cannot tell a setting that was never saved from an edit of the file. */
function noteOtherSettings(before: ClusterNode, { node, name, context }: Observer): void {
  const changes = comparedSettings.flatMap((setting) => {
    const [old, present] = [before, node].map(({ view }) => view?.settings?.get(setting));
    return old && present && old !== present ? `${setting} ${present} instead of ${old}` : [];
  });
  if (changes.length > 0) context.emit(note(say`${mention(name)} has started with ${changes.join('; ')}.`));
}

/** A command that restarts every server of a host would also hit masters that have not handed over. */
function refuseOtherRestarts(before: Topology, observer: Observer): void {
  const formerOf = ({ id }: ClusterNode): ClusterNode['view'] => nodeById(before, id)?.view;
  const others = observer.topology.nodes.filter(
    (node) =>
      node !== observer.node &&
      isUp(node) &&
      formerOf(node) !== undefined &&
      formerOf(node)?.runId !== node.view?.runId,
  );
  if (others.length === 0) return;
  const counts = others
    .filter(({ slotCount }) => slotCount > 0)
    .map(
      (node) =>
        say`Master ${mention(node)} had ${counted(formerOf(node)?.keyCount ?? 0, 'key')}, and has ${node.view?.keyCount ?? 0} now.`,
    );
  throw new TribError(
    'failed',
    joinText([say`${namesOf(others)} restarted during the turn of ${mention(observer.name)}.`, ...counts]),
    {
      hint: say`The command must restart only the node that TRIB_NODE_HOST and TRIB_NODE_PORT name. See ${observer.checkCommand}.`,
    },
  );
}
