/**
 * Accounts for the keys of a plan after it has ended, and finds losses. Clients delete keys and keys expire meanwhile,
 * so a lower count is a loss only if the servers' statistics rule that out, or if the target has failed.
 */

import type { ClientPool } from '../../client/pool.ts';
import { memoryOf } from '../../cluster/memory.ts';
import { seedsOf } from '../../cluster/remedy.ts';
import { answeringMasters } from '../../cluster/slot-facts.ts';
import { TribError } from '../../core/errors.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { infoVolatileKeys } from '../../protocol/text/info.ts';
import type { TribEvent } from '../../runtime/events.ts';
import type { Guards } from '../../runtime/guards/guards.ts';
import { keysEvicted } from '../../runtime/guards/stops.ts';
import type { KeyBatch } from '../../runtime/guards/target-guard.ts';
import { keyLines } from '../../transfer/keys-differ.ts';
import { type Facts, type Flow, isWritten, serversOf } from '../preflight/facts.ts';
import { mayEvict } from '../preflight/room.ts';
import type { Tally } from '../tally.ts';
import { batchesAtRisk, findMissing } from './in-flight.ts';
import { callsOf, wasQuiet } from './quiet.ts';
import { askInfo, Recount } from './recount.ts';

/** Yields the account if the plan carries keys. Returns the losses that the operator has not accepted. */
export async function* verify(
  facts: Facts,
  tally: Tally,
  guards: Guards,
  pool: ClientPool,
): AsyncGenerator<TribEvent, TribError[]> {
  // A master that was not replaced has sent nothing.
  const flows = facts.flows.filter(
    (flow) => isWritten(flow) || (flow.way === 'take-over' && tally.isComplete),
  );
  if (flows.length === 0) return [];
  const recount = new Recount(facts, pool.impatient());
  try {
    const { shortfall, ...counts } = await recount.count(flows, tally);
    const evictions = await findEvictions(flows, facts, guards, recount);
    const evicted = evictions.reduce((sum, { keys }) => sum + keys, 0);
    // A sync copies again what a failed target has lost.
    const failures = facts.plan.operation === 'sync' ? [] : await findFailures(flows, guards, recount);
    const batches = failures.flatMap((failure) => failure.batches);
    const missing =
      batches.length === 0 ? [] : await findMissing(batches, await recount.topology(), recount.pool);
    yield { type: 'accounted', ...counts, evicted, missing };

    const losses = evictions.flatMap(({ loss }) => loss ?? []);
    const failed = failures.map(({ name }) => name).join(', ');
    const unnamed = shortfall - evicted - missing.length;
    const lost = (...lines: string[]): number =>
      losses.push(new TribError('failed', lines.join('\n'), { hint: remedyFor(flows) }));
    const unless = 'They are lost, unless clients have deleted them or they have expired';
    if (missing.length > 0)
      lost(
        `*** ${missing.length} keys that were in flight when ${failed} failed are missing. ${unless}:`,
        ...keyLines(missing),
      );
    if (unnamed > 0 && batches.some(({ keys }) => keys === undefined))
      lost(
        `*** ${failed} failed or restarted, and ${unnamed} keys that it had received are missing. ${unless}.`,
      );
    else if (unnamed > 0 && (await isUnexplained(unnamed, flows, recount.pool)))
      lost(
        `*** ${unnamed} of the keys that were sent are not on their target, although none was deleted or has expired.`,
      );
    else if (unnamed > 0 && (await wentElsewhere(counts.sent, flows, recount)))
      losses.push(
        new TribError(
          'failed',
          `*** The source has sent ${counts.sent} keys, but the cluster did not receive them.`,
          {
            hint: 'From the source, the addresses that the masters announce lead to other servers. Look for the keys there.',
          },
        ),
      );
    else if (tally.isComplete && counts.found === null && failures.some(({ isGone }) => isGone))
      losses.push(unverified(failed, facts));
    return losses;
  } finally {
    recount.pool.close();
  }
}

async function findEvictions(
  flows: readonly Flow[],
  { plan }: Facts,
  guards: Guards,
  recount: Recount,
): Promise<{ readonly keys: number; readonly loss: TribError | undefined }[]> {
  const written = guards.all.map(async (guard) => {
    if ((await recount.infoAt(guard)) !== undefined) await guard.look().catch(() => {});
    return { keys: guard.evictedKeys, loss: guard.eviction };
  });
  // A replica ignores its limit, and evicts as soon as it is the master.
  const promoted = flows
    .filter((flow) => !isWritten(flow))
    .map(async ({ target: { id, address, info } }) => {
      const memory = memoryOf((await recount.infoAt({ id, address })) ?? info);
      const keys = Math.max(0, memory.evictedKeys - memoryOf(info).evictedKeys);
      return {
        keys,
        loss: keys === 0 || mayEvict(plan, id) ? undefined : keysEvicted(address, keys, memory),
      };
    });
  return Promise.all([...written, ...promoted]);
}

/** A target that has failed or restarted, with the keys that this may have cost. */
interface Failure {
  readonly name: string;
  readonly batches: readonly KeyBatch[];
  /** It does not answer, and no replica has replaced it. */
  readonly isGone: boolean;
}

async function findFailures(flows: readonly Flow[], guards: Guards, recount: Recount): Promise<Failure[]> {
  const failures = guards.all.map(async (guard): Promise<Failure[]> => {
    const name = formatAddress(guard.address);
    const now = await recount.infoAt(guard);
    const before = flows.find(({ target }) => target.name === name)?.target.info ?? now;
    const isSameProcess = now?.get('run_id') === before?.get('run_id');
    if (now?.get('role') === 'master')
      return isSameProcess ? [] : [{ name, batches: [{ database: 0, keys: undefined }], isGone: false }];
    const topology = await recount.topology();
    const masters = await Promise.all(answeringMasters(topology).map((node) => recount.infoAt(node)));
    const batches = batchesAtRisk(
      guard,
      isSameProcess ? now : undefined,
      masters.filter((info) => info !== undefined),
    );
    const node = topology.nodes.find(({ address }) => formatAddress(address) === name);
    return [{ name, batches, isGone: now === undefined && node?.slotCount !== 0 }];
  });
  return (await Promise.all(failures)).flat();
}

/** Only moves of slots are counted exactly enough for this. */
async function isUnexplained(shortfall: number, flows: readonly Flow[], pool: ClientPool): Promise<boolean> {
  if (!flows.every(({ step }) => step.kind === 'move-slots')) return false;
  const servers = serversOf(flows);
  // A key that expires on its way is in no statistics.
  const volatile = servers.reduce((sum, { info }) => sum + infoVolatileKeys(info), 0);
  // The statistics must be newer than the counts.
  const infos = await Promise.all(servers.map((server) => askInfo(pool.at(server))));
  return (
    shortfall > volatile && servers.every(({ info }, index) => wasQuiet(info, infos[index] ?? new Map()))
  );
}

/** True if the targets of an import have executed far fewer RESTORE commands than its source has sent. */
async function wentElsewhere(sent: number, flows: readonly Flow[], recount: Recount): Promise<boolean> {
  if (!flows.every(({ way }) => way === 'import')) return false;
  let restored = 0;
  for (const { target } of flows) {
    const now = (await recount.infoAt(target)) ?? new Map();
    if (!wasQuiet(target.info, now)) return false;
    restored += callsOf('cmdstat_restore', now) - callsOf('cmdstat_restore', target.info);
  }
  return restored * 2 < sent;
}

function remedyFor(flows: readonly Flow[]): string {
  return flows.every(
    ({ step }) => step.kind === 'restore-files' || (step.kind === 'import-keys' && step.copy),
  )
    ? 'Run the command again to copy them.'
    : 'A backup, or the files of a failed node, may have them. Copy those files before you start that node again.';
}

function unverified(failed: string, { plan }: Facts): TribError {
  return new TribError(
    'failed',
    `${failed} no longer answers, so the keys that it received cannot be counted.`,
    {
      hint: `See trib check ${seedsOf(plan)}`,
    },
  );
}

/** The error with which a plan ends: the one that stopped it, if any, followed by the losses. */
export function withLosses(failure: unknown, losses: readonly TribError[]): unknown {
  if (losses.length === 0) return failure;
  // A guard that stopped the plan has reported the same evictions, with an older count.
  const isRepeated = (error: TribError): boolean =>
    losses.some(({ hint = '' }) => error.hint?.startsWith(hint));
  const stops = failure instanceof TribError ? [failure] : [];
  const messages = [...stops.filter((stop) => !isRepeated(stop)), ...losses].map(({ message }) => message);
  const hints = new Set([...losses, ...stops].flatMap(({ hint }) => hint?.split('\n') ?? []));
  return new TribError('failed', messages.join('\n'), { hint: [...hints].join('\n'), cause: failure });
}
