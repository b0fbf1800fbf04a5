/** Waits, before the preflight is judged, for replicas that are about to be in sync, as right after `add-node`. */
import { replicaQuota, syncingReplicas } from '../cluster/refused-writes.ts';
import { replicasOf } from '../cluster/topology.ts';
import { isLocked } from '../cluster/write-lock.ts';
import { type InfoFields, infoNumber, parseInfo } from '../protocol/text/info.ts';
import { defaultJoinTimeoutMs } from '../runtime/context.ts';
import type { TribEvent } from '../runtime/events.ts';
import type { Tools } from '../runtime/options.ts';
import { pause } from '../runtime/wait-for-nodes.ts';
import { type Facts, isWritten, type Server, serversOf } from './preflight/facts.ts';

/** A master begins a snapshot after repl-diskless-sync-delay, 5 s by default. */
const firstCopyMs = 10_000;
/** A replica connects to its master at once, and tries again every second. */
const connectMs = 3000;
const lookEveryMs = 100;

/** Returns true if it has waited, so that the facts are outdated. After a timeout the preflight names the cause. */
export async function* untilReplicasSync(facts: Facts, tools: Tools): AsyncGenerator<TribEvent, boolean> {
  const { pool, clock } = tools;
  const startMs = clock.monotonicMs();
  let hasWaited = false;
  for (const master of serversOf(facts.flows.filter(isWritten))) {
    const example = `a replica of ${master.name} is not in sync yet`;
    let { info } = master;
    while (clock.monotonicMs() - startMs < patienceMs(master, info, facts)) {
      if (!hasWaited) yield { type: 'note', severity: 'note', message: `Waiting: ${example}.` };
      hasWaited = true;
      yield { type: 'waiting', missing: 1, example };
      await pause(tools, lookEveryMs);
      info = parseInfo(
        String(await pool.at(master.address).demand(['INFO', 'replication'], { repeatable: true })),
      );
    }
  }
  return hasWaited;
}

/** How long the master is worth waiting for, with this INFO. */
function patienceMs(master: Server, info: InfoFields, { plan, topology, flows, options }: Facts): number {
  const { joinTimeoutMs = defaultJoinTimeoutMs } = options;
  const replicas = replicasOf(topology, master.id).filter(
    ({ view, refusal }) => (view ?? refusal) !== undefined,
  );
  const [connected, syncing] = [infoNumber(info, 'connected_slaves') ?? 0, syncingReplicas(info)];
  const { good, wanted } = replicaQuota(info, master.settings);
  if (good < wanted) {
    if (replicas.length < wanted || isLocked(master.settings ?? new Map())) return 0;
    return good + syncing >= wanted
      ? joinTimeoutMs
      : Math.min(joinTimeoutMs, connected >= wanted ? firstCopyMs : connectMs);
  }
  const getsKeys = flows.some(({ target, keys }) => target === master && keys > 0);
  const wantsReplica = getsKeys && plan.operation !== 'fix' && plan.options.ignoreLaggingReplicas !== true;
  return wantsReplica && syncing > 0 && (syncing === connected || wanted > 0)
    ? Math.min(joinTimeoutMs, firstCopyMs)
    : 0;
}
