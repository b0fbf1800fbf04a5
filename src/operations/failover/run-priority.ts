/** Makes Sentinels prefer one replica: they promote the one with the lowest replica-priority above 0. */
import type { Peer } from '../../client/peer.ts';
import { delay } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { instanceAddress, instanceNumber, parseInstances } from '../../protocol/text/sentinel.ts';
import type { OperationOptions, Tools } from '../../runtime/options.ts';
import { nameOf, type Server, type WatchedMaster } from '../../sentinel/group.ts';
import type { ServerSettings } from './run-settings.ts';

/** A Sentinel reads the priorities of replicas every ten seconds. */
const priorityTimeoutMs = 25_000;
const priorityName = 'replica-priority';

/** Returns false if the replica is preferred already. */
export async function prefer(
  chosen: Server,
  candidates: readonly Server[],
  settings: ServerSettings,
): Promise<boolean> {
  const priorityOf = ({ view }: Server): number => view?.priority ?? 100;
  const others = candidates.filter((one) => one !== chosen);
  if (others.every((other) => priorityOf(other) > priorityOf(chosen))) return false;
  for (const other of others)
    if (priorityOf(other) <= 1) await settings.set(other, priorityName, String(priorityOf(other)), '2');
  if (priorityOf(chosen) !== 1) await settings.set(chosen, priorityName, String(priorityOf(chosen)), '1');
  return true;
}

/** Returns false if the operator interrupts. Throws a TribError ("timeout"). */
export async function untilPreferred(
  chosen: Server,
  { name }: WatchedMaster,
  sentinel: Peer,
  { pool, clock }: Tools,
  { signal }: OperationOptions,
): Promise<boolean> {
  const deadlineMs = clock.monotonicMs() + priorityTimeoutMs;
  for (;;) {
    const listed = parseInstances(await pool.at(sentinel).demand(['SENTINEL', 'SLAVES', name]));
    const priorities = new Map(
      listed.map((one) => [formatAddress(instanceAddress(one)), instanceNumber(one, 'slave-priority')]),
    );
    const own = priorities.get(nameOf(chosen)) ?? 0;
    priorities.delete(nameOf(chosen));
    if (own > 0 && [...priorities.values()].every((other) => other === 0 || other > own)) return true;
    if (signal?.aborted === true) return false;
    if (clock.monotonicMs() > deadlineMs)
      throw new TribError('timeout', `${nameOf(sentinel)} did not read the priority of the replicas.`);
    await delay(clock, 100);
  }
}
