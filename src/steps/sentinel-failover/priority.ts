/** Makes Sentinels prefer one replica for the time of a failover. */

import type { Peer } from '../../client/peer.ts';
import { type StepContext, stillWaiting } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { instanceAddress, instanceNumber, parseInstances } from '../../protocol/text/sentinel.ts';
import { nameOf, type Server } from '../../sentinel/group.ts';
import { prioritiesFor, priorityOf } from '../../sentinel/promotion.ts';
import { restoreDirective, setDirective } from '../temporary-settings.ts';
import { rewriteConfig } from './settings.ts';

/** A Sentinel reads the priorities of replicas every ten seconds. */
const priorityTimeoutMs = 25_000;
/** The Sentinels do not show the priority of an unannounced replica, so trib waits until they must have read it. */
const unseenMs = 12_000;
const priorityName = 'replica-priority';

interface Rivals {
  /** Of the master. */
  readonly name: string;
  readonly candidates: readonly Server[];
  readonly sentinel: Peer;
  /** The candidates that the Sentinel does not list. */
  readonly unannounced: readonly Server[];
}

/** Adds the servers whose priority it changes to `changed`. Returns false if the operator interrupts. Throws a TribError. */
export async function prefer(
  chosen: Server,
  { name, candidates, sentinel, unannounced }: Rivals,
  changed: Server[],
  context: StepContext,
): Promise<boolean> {
  const { pool, clock, signal } = context;
  const changes = prioritiesFor(chosen, candidates);
  if (changes.size === 0) return true;
  for (const [server, priority] of changes) {
    changed.push(server);
    await setDirective(server, priorityName, String(priority), context);
  }
  const example = say`the Sentinels read the new priority of ${mention(chosen)} within ten seconds`;
  stillWaiting(context, example);
  const readAtMs = clock.monotonicMs() + (unannounced.some((one) => changes.has(one)) ? unseenMs : 0);
  const isPreferred = async (): Promise<boolean> => {
    if (clock.monotonicMs() < readAtMs) return false;
    const listed = parseInstances(
      await pool.at(sentinel).callOrFail(['SENTINEL', 'SLAVES', name], { repeatable: true }),
    );
    const priorities = new Map(
      listed.map((one) => [formatAddress(instanceAddress(one)), instanceNumber(one, 'slave-priority')]),
    );
    for (const one of unannounced) priorities.set(nameOf(one), changes.get(one) ?? priorityOf(one));
    const own = priorities.get(nameOf(chosen));
    if (own === undefined)
      throw new TribError(
        'failed',
        say`The Sentinels no longer list ${mention(chosen)} as a replica: they may have promoted it themselves.`,
        {
          hint: say`See ${advice`trib check ${nameOf(sentinel)}`}`,
        },
      );
    priorities.delete(nameOf(chosen));
    return own > 0 && [...priorities.values()].every((other) => other === 0 || other > own);
  };
  if (await poll(isPreferred, { clock, signal, timeoutMs: priorityTimeoutMs, pauseMs: 100 })) return true;
  if (signal.aborted) return false;
  throw new TribError('timeout', say`${mention(sentinel)} did not read the priority of the replicas.`);
}

/** Warns of each priority that could not be restored, and then returns false. */
export async function restorePriorities(changed: readonly Server[], context: StepContext): Promise<boolean> {
  const restoring = changed.map(async (server) => {
    if (!(await restoreDirective(server, priorityName, String(priorityOf(server)), context))) return false;
    // Sentinels save the configuration during a failover.
    await rewriteConfig(server, `the changed ${priorityName}`, context);
    return true;
  });
  return !(await Promise.all(restoring)).includes(false);
}
