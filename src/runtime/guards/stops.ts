/** Defines the errors with which trib stops sending keys to a master that still answers. */
import type { Memory } from '../../cluster/memory.ts';
import { byteCount } from '../../core/byte-count.ts';
import { TribError } from '../../core/errors.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';

export class ReplicasBehind extends TribError {
  constructor(target: Address, replicas: readonly Address[], waitedMs: number) {
    const names = replicas.map(formatAddress).join(', ');
    super(
      'timeout',
      `No replica of ${formatAddress(target)} has caught up within ${Math.round(waitedMs / 100) / 10} s: ${names}.`,
      {
        hint: 'Keys that no replica has are lost if their master fails. Continue when a replica is in sync, or add --ignore-lagging-replicas.',
      },
    );
  }
}

export function keysEvicted(target: Address, keys: number, { limitBytes, policy }: Memory): TribError {
  const limit = Number.isFinite(limitBytes) ? ` of ${byteCount(limitBytes)} (${policy})` : '';
  return new TribError(
    'failed',
    `${formatAddress(target)} has evicted ${keys} keys at its maxmemory${limit}.`,
    {
      hint: 'These keys are lost. Raise its maxmemory before you continue, or add --allow-eviction.',
    },
  );
}

/** `detail`: the reply of the master, or a sentence about it. */
export function outOfMemory(target: Address, detail: string): TribError {
  return new TribError('failed', `${formatAddress(target)} is out of memory (maxmemory): ${detail}`, {
    hint: 'Raise its maxmemory before you continue.',
  });
}
