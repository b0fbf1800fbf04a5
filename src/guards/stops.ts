/** Defines the errors with which trib stops sending keys to a master that still answers. */

import { GaveUp } from '../client/command.ts';
import { namesOf } from '../cluster/model/topology.ts';
import type { Memory } from '../cluster/settings/memory.ts';
import { orWithFlag } from '../core/advice.ts';
import { byteCount } from '../core/byte-count.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { say, sentences, type Text } from '../core/text.ts';
import type { Checks } from '../losses/judge/samples.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import type { LiveReplica } from './replica-offsets.ts';

export class ReplicasBehind extends GaveUp {
  /** `offset`: what they should have. */
  constructor(target: Address, replicas: readonly LiveReplica[], offset: number, waitedMs: number) {
    const behind = replicas.filter((replica) => replica.offset < offset);
    super(
      'timeout',
      say`${behind.length < replicas.length ? 'Not every' : 'No'} replica of ${mention(target)} has caught up within ${Math.round(waitedMs / 100) / 10} s: ${namesOf(behind)}.`,
      {
        reason: 'replica-not-ready',
        hint: orWithFlag(
          'Writes that no replica has are lost if their master fails. Continue when a replica is in sync, or add --ignore-lagging-replicas.',
          '--ignore-lagging-replicas',
        ),
      },
    );
  }
}

export class KeysEvicted extends TribError {}

/** What still has the keys that a copy has sent. */
export type Original = 'backup' | 'source';

/** `whyStore`: a sentence on why the target does not count as a cache. */
export function keysEvicted(
  target: Address,
  keys: number,
  { limitBytes, policy }: Memory,
  whyStore?: Text,
  original?: Original,
): TribError {
  const loss = original
    ? `The ${original} still has its keys; other evicted keys are lost.`
    : 'These keys are lost.';
  const limit = Number.isFinite(limitBytes) ? ` of ${byteCount(limitBytes)} (${policy})` : '';
  return new KeysEvicted(
    'failed',
    sentences(
      say`${mention(target)} has evicted ${counted(keys, 'key')} at its maxmemory${limit}.`,
      whyStore,
    ),
    {
      reason: 'keys-lost',
      node: formatAddress(target),
      hint: orWithFlag(
        `${loss} Raise its maxmemory before you continue, or add --allow-eviction.`,
        '--allow-eviction',
      ),
    },
  );
}

/** Keys are lost. Repeating the command or falling back to another engine would hide that. */
export class KeysDropped extends TribError {
  constructor(target: Address, message: Text, hint?: string) {
    super('failed', say`*** ${message}`, {
      reason: 'keys-lost',
      node: formatAddress(target),
      hint:
        hint ??
        say`See the log of ${mention(target)} before you send it more keys. A backup may have the lost ones.`,
    });
  }
}

export function keysDropped(
  target: Address,
  { arrivals, control }: Pick<Checks, 'arrivals' | 'control'>,
): TribError {
  const percent = Math.round((1000 * arrivals.missing) / arrivals.asked) / 10;
  return new KeysDropped(
    target,
    say`${mention(target)} loses keys that it has acknowledged: ${arrivals.missing} of ${arrivals.asked} sampled keys (${percent}%) were missing right after their arrival. In as much time afterwards, ${control.missing} of ${control.asked} vanished.`,
  );
}

/** `detail`: the reply of the master, or a sentence about it. */
export function outOfMemory(target: Address, detail: string): TribError {
  return new TribError('failed', say`${mention(target)} is out of memory (maxmemory): ${detail}`, {
    reason: 'no-room',
    node: formatAddress(target),
    hint: 'Raise its maxmemory before you continue.',
  });
}
