/**
 * Adds, finds, removes and resets masters, replicas and other Sentinels.
 * Source: Redis 7.0 sentinel.c createSentinelRedisInstance, sentinelTryConnectionSharing, sentinelResetMaster,
 * sentinelResetMasterAndChangeAddress.
 */
import { type Address, addressOf, announcedAddress, isPort, isSameAddress, resolve } from './address.ts';
import { report } from './events.ts';
import { type Instance, Master, PeerSentinel, Replica } from './instances.ts';
import type { SentinelCore } from './sentinel-core.ts';

/** Why an instance was not added. */
export type AddFailure = 'duplicate' | 'unresolved' | 'port';

function failureOf(port: number): AddFailure {
  return isPort(port) ? 'unresolved' : 'port';
}

export function addMaster(
  core: SentinelCore,
  name: string,
  host: string,
  port: number,
  quorum: number,
): Master | AddFailure {
  const address = addressOf(core, host, port);
  if (address === undefined) return failureOf(port);
  if (core.masters.has(name)) return 'duplicate';
  const master = new Master(name, address, quorum, {
    downAfterMs: core.periods['default-down-after'],
    failoverTimeoutMs: core.periods['default-failover-timeout'],
    nowMs: core.nowMs,
  });
  core.masters.set(name, master);
  return master;
}

export function addReplica(
  core: SentinelCore,
  master: Master,
  host: string,
  port: number,
): Replica | AddFailure {
  const address = addressOf(core, host, port);
  if (address === undefined) return failureOf(port);
  const name = announcedAddress(core, address);
  if (master.replicas.has(name)) return 'duplicate';
  const replica = new Replica(name, address, master, core.nowMs);
  master.replicas.set(name, replica);
  return replica;
}

export function addSentinel(
  core: SentinelCore,
  master: Master,
  host: string,
  port: number,
  id: string,
): PeerSentinel | AddFailure {
  const address = addressOf(core, host, port);
  if (address === undefined) return failureOf(port);
  if (master.sentinels.has(id)) return 'duplicate';
  const sentinel = new PeerSentinel(id, address, master, core.nowMs);
  master.sentinels.set(id, sentinel);
  shareLink(core, sentinel);
  return sentinel;
}

/** Uses the link to the same Sentinel that another master has already. */
function shareLink(core: SentinelCore, sentinel: PeerSentinel): void {
  for (const master of core.masters.values()) {
    const same = master === sentinel.master ? undefined : master.sentinels.get(sentinel.name);
    if (same === undefined) continue;
    sentinel.link = same.link;
    sentinel.link.owners++;
    return;
  }
}

export function findReplica(
  core: SentinelCore,
  master: Master,
  host: string,
  port: number,
): Replica | undefined {
  const address = { host, ip: resolve(core, host) ?? '', port };
  return [...master.replicas.values()].find((replica) => isSameAddress(replica.address, address));
}

/** True if the master had this Sentinel. */
export function removeSentinel(master: Master, id: string): boolean {
  const sentinel = master.sentinels.get(id);
  if (sentinel === undefined) return false;
  release(sentinel);
  return master.sentinels.delete(id);
}

export function removeMaster(core: SentinelCore, master: Master): void {
  releaseAll(master.replicas);
  releaseAll(master.sentinels);
  release(master);
  core.masters.delete(master.name);
}

function release(instance: Instance): void {
  instance.isRemoved = true;
  instance.link.owners--;
  if (instance.link.owners === 0) instance.link.closeAll();
}

function releaseAll(instances: Map<string, Instance>): void {
  for (const instance of instances.values()) release(instance);
  instances.clear();
}

/** Forgets the replicas, the state of failures and a running failover. */
function resetState(core: SentinelCore, master: Master): void {
  const { nowMs } = core;
  releaseAll(master.replicas);
  const { link } = master;
  link.closeAll();
  // Connect at once: with a short down-after-milliseconds, a new master would count as down before the next attempt.
  link.reconnectMs = 0;
  link.pendingPingMs = nowMs;
  link.pingSentMs = 0;
  link.availableMs = nowMs;
  link.pongMs = nowMs;
  master.isSubjectivelyDown = false;
  master.isObjectivelyDown = false;
  master.scriptKillSent = false;
  master.isRebooting = false;
  master.leader = undefined;
  master.failoverState = 'none';
  master.failoverStateMs = 0;
  master.failoverStartMs = 0;
  master.isForced = false;
  master.promoted = undefined;
  master.runId = '';
  master.masterHost = '';
  master.masterPort = 0;
  master.roleReported = 'master';
  master.roleReportedMs = nowMs;
  // Ask for INFO at once: it lists the replicas.
  master.infoMs = 0;
}

/** SENTINEL RESET: also forgets the other Sentinels. */
export function resetMaster(core: SentinelCore, master: Master): void {
  releaseAll(master.sentinels);
  resetState(core, master);
  report(core, 'warning', '+reset-master', master);
}

/** Watches the master at another address, after a failover. The old master becomes one of its replicas. */
export function switchAddress(core: SentinelCore, master: Master, address: Address): void {
  const others = [...master.replicas.values()].map((replica) => replica.address);
  const replicas = [...others, master.address].filter((other) => !isSameAddress(other, address));
  resetState(core, master);
  master.address = address;
  master.subjectivelyDownMs = 0;
  master.objectivelyDownMs = 0;
  for (const { host, port } of replicas) {
    const replica = addReplica(core, master, host, port);
    if (typeof replica !== 'string') report(core, 'notice', '+slave', replica);
  }
  core.save();
}
