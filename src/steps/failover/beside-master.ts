/**
 * Guards `trib failover --force` and `--takeover` while the master still runs. It goes on accepting writes, and the promotion undoes
 * those that the replica lacks. The preflight cannot see that a link has stalled: it reads "up" until repl-timeout.
 */

import { ifFailed } from '../../client/command.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import { nodeById } from '../../cluster/model/topology.ts';
import type { StepContext } from '../../context/context.ts';
import { advice, asAlternative, withFlag } from '../../core/advice.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { doubtWarning } from '../../events/events.ts';
import { type NodeRef, nameOfRef } from '../../plan/plan.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { replicationIdOf } from '../../protocol/text/history.ts';
import { type InfoFields, infoNumber } from '../../protocol/text/info.ts';
import { ownLineOf } from '../../protocol/text/nodes.ts';
import { answering, linesOf } from './opinions.ts';
import { hasWrittenSince } from './unheard.ts';

/** As in the preflight, a replica that is behind by more than this does not merely lag. */
const followsWithinMs = 2000;
/** A master that is connected to the replica hears of its promotion at once. */
const hearsWithinMs = 1000;

/** A repair promotes a replica because its master is down or has lost its data. */
export function isBesideMaster({ way, master }: Failover, { plan, restarts }: StepContext): boolean {
  const node = nodeById(restarts.topology, master.id);
  return way !== 'manual' && plan.operation === 'failover' && node !== undefined && isUp(node);
}

/** Waits until the replica has what its master has written so far, and returns the time of that. Throws a TribError. */
export async function refuseStalledReplica(step: Failover, context: StepContext): Promise<number> {
  const { clock, signal } = context;
  const ofMaster =
    context.options.allowDataLoss === true ? undefined : await replicationOf(step.master, context);
  const comparedMs = clock.monotonicMs();
  if (ofMaster?.get('role') !== 'master') return comparedMs;
  const follows = async (): Promise<boolean> => {
    const ofReplica = await replicationOf(step.replica, context);
    if (ofReplica === undefined || !ofMaster.has('master_repl_offset')) return false;
    // The preflight has judged a master that has restarted, whose offsets are of another stream.
    const isOfStream = replicationIdOf(ofReplica) === replicationIdOf(ofMaster);
    return !isOfStream || offsetIn(ofReplica) >= offsetIn(ofMaster);
  };
  if (await poll(follows, { clock, signal, timeoutMs: followsWithinMs })) return comparedMs;
  if (signal.aborted) throw new Interrupted();
  const [replica, master] = [mention(step.replica), nameOfRef(step.master)];
  throw new TribError(
    'unsafe',
    say`${replica} has not confirmed the latest writes of ${mention(master)} within ${followsWithinMs / 1000} s. Its promotion would undo all that it lacks.`,
    {
      reason: 'replica-not-ready',
      hint: [
        say`${mention(master)} is still the master. Try again when the replica follows it: ${advice`trib wait ${master} --for replicas`}`,
        asAlternative(withFlag('To discard these writes, add --allow-data-loss.', '--allow-data-loss')),
      ],
    },
  );
}

/** For a replica that has just been promoted. `comparedMs`: it has the writes until then. */
export async function warnUnlessHeard(
  step: Failover,
  comparedMs: number,
  context: StepContext,
): Promise<void> {
  const { clock, pool, emit } = context;
  const isOut = async () => !ownLineOf(await linesOf(step.master, pool))?.slots.length;
  const hasHeard = await poll(isOut, { clock, timeoutMs: hearsWithinMs });
  const tookMs = clock.monotonicMs() - comparedMs;
  if (hasHeard && (tookMs <= hearsWithinMs || !(await hasWrittenSince(step, context)))) return;
  const [replica, master] = [mention(step.replica), mention(step.master)];
  emit(
    doubtWarning(
      'two-masters',
      hasHeard
        ? say`${master} has heard only after ${(tookMs / 1000).toFixed(1)} s that ${replica} has replaced it. Writes that it has accepted meanwhile may be lost.`
        : say`${master} has not heard that ${replica} has replaced it. The writes that it accepts until then will be lost. To keep clients from it, stop that server.`,
    ),
  );
}

function replicationOf(node: NodeRef, { pool }: StepContext): Promise<InfoFields | undefined> {
  return pool.at(node).info('replication', answering).catch(ifFailed(undefined));
}

function offsetIn(info: InfoFields): number {
  return infoNumber(info, 'master_repl_offset') ?? 0;
}
