/**
 * Processes hello messages: finds the other Sentinels, and takes over newer epochs and configurations.
 * Source: Redis 7.0 sentinel.c sentinelProcessHelloMessage, sentinelUpdateSentinelAddressInAllMasters.
 */
import { announcedHost, isAt, isPort, resolvedAddress } from './address.ts';
import { report, reportText, runReconfigScript } from './events.ts';
import { abortFailover } from './failover.ts';
import type { Master, PeerSentinel } from './instances.ts';
import { addSentinel, removeSentinel, switchAddress } from './registry.ts';
import type { SentinelCore } from './sentinel-core.ts';

/** "IP,PORT,ID,CURRENT-EPOCH,MASTER-NAME,MASTER-IP,MASTER-PORT,CONFIG-EPOCH". */
interface Hello {
  readonly host: string;
  readonly port: number;
  readonly id: string;
  readonly currentEpoch: number;
  readonly masterName: string;
  readonly masterHost: string;
  readonly masterPort: number;
  readonly configEpoch: number;
}

/** Undefined if the message is malformed. */
function parseHello(text: string): Hello | undefined {
  const parts = text.split(',');
  if (parts.length !== 8) return undefined;
  const [host = '', port, id = '', currentEpoch, masterName = '', masterHost = '', masterPort, configEpoch] =
    parts;
  const hello = {
    host,
    port: Number(port),
    id,
    currentEpoch: Number(currentEpoch),
    masterName,
    masterHost,
    masterPort: Number(masterPort),
    configEpoch: Number(configEpoch),
  };
  const epochs = [hello.currentEpoch, hello.configEpoch];
  const isValid = epochs.every((epoch) => Number.isSafeInteger(epoch) && epoch >= 0);
  return isValid && isPort(hello.port) && isPort(hello.masterPort) ? hello : undefined;
}

export function receiveHello(core: SentinelCore, text: string): void {
  const hello = parseHello(text);
  const master = core.masters.get(hello?.masterName ?? '');
  if (hello === undefined || master === undefined || hello.id === core.id) return;
  const known = knownSender(core, master, hello);
  const sender = known ?? addSender(core, master, hello);
  const isNewEpoch = hello.currentEpoch > core.currentEpoch;
  if (isNewEpoch) {
    core.currentEpoch = hello.currentEpoch;
    reportText(core, 'warning', '+new-epoch', master, String(core.currentEpoch));
  }
  if (sender !== undefined) sender.helloReceivedMs = core.nowMs;
  const isNewer = hello.configEpoch > master.configEpoch || endsConflict(core, master, hello);
  // One save for all changes: it may take long on a busy disk.
  const isSaved = isNewer && sender !== undefined && followConfiguration(core, master, sender, hello);
  if (!isSaved && (isNewEpoch || sender !== known)) core.save();
}

function knownSender(
  core: SentinelCore,
  master: Master,
  { host, port, id }: Hello,
): PeerSentinel | undefined {
  const sentinel = master.sentinels.get(id);
  return sentinel !== undefined && isAt(core, sentinel.address, host, port) ? sentinel : undefined;
}

/** Adds a new Sentinel, or one that has moved to another address. */
function addSender(core: SentinelCore, master: Master, { host, port, id }: Hello): PeerSentinel | undefined {
  const hasMoved = removeSentinel(master, id);
  if (hasMoved)
    report(core, 'notice', '+sentinel-address-switch', master, `ip ${host} port ${port} for ${id}`);
  else removeFormer(core, master, host, port);
  const sentinel = addSentinel(core, master, host, port, id);
  if (typeof sentinel === 'string') return undefined;
  if (hasMoved) moveEverywhere(core, sentinel);
  else report(core, 'notice', '+sentinel', sentinel);
  return sentinel;
}

/** Removes a Sentinel whose address now belongs to one with another id. */
function removeFormer(core: SentinelCore, master: Master, host: string, port: number): void {
  const former = [...master.sentinels.values()].find(({ address }) => isAt(core, address, host, port));
  if (former === undefined) return;
  report(core, 'notice', '+sentinel-invalid-addr', former);
  for (const other of core.masters.values()) removeSentinel(other, former.name);
}

/** Updates the address of a Sentinel for the other masters too, and connects to the new one. */
function moveEverywhere(core: SentinelCore, moved: PeerSentinel): void {
  let updated = 0;
  for (const { sentinels } of core.masters.values()) {
    const sentinel = sentinels.get(moved.name);
    if (sentinel === undefined) continue;
    sentinel.link.closeAll();
    if (sentinel === moved) continue;
    sentinel.address = moved.address;
    updated++;
  }
  if (updated > 0)
    report(core, 'notice', '+sentinel-address-update', moved, `${updated} additional matching instances`);
}

/**
 * SENTINEL FAILOVER needs no votes, so two Sentinels may use one epoch for different masters, for instance during a
 * partition. The one whose master does not work gives way; otherwise they would never agree.
 */
function endsConflict(core: SentinelCore, master: Master, hello: Hello): boolean {
  const isConflict =
    hello.configEpoch === master.configEpoch &&
    master.configEpoch > 0 &&
    !isAt(core, master.currentAddress, hello.masterHost, hello.masterPort);
  return isConflict && master.isSubjectivelyDown && !master.isFailingOver;
}

/**
 * Another Sentinel has a newer configuration of the master: watch the master that it names. False if that is not
 * possible yet; otherwise the change is saved.
 */
function followConfiguration(
  core: SentinelCore,
  master: Master,
  sender: PeerSentinel,
  hello: Hello,
): boolean {
  const { masterHost, masterPort, configEpoch } = hello;
  // During a failover this is the promoted replica: the newer configuration may name the old master again.
  const old = master.currentAddress;
  if (isAt(core, old, masterHost, masterPort)) {
    master.configEpoch = configEpoch;
    const isObsolete = master.isFailingOver && master.failoverEpoch < configEpoch;
    // After the promotion it must end: only then this Sentinel watches the new master.
    if (isObsolete && old === master.address) abortFailover(core, master, '-failover-abort-not-elected');
    core.save();
    return true;
  }
  const address = resolvedAddress(core, masterHost, masterPort);
  // Keep the old epoch while the host name is unknown, so that a later message is applied.
  if (address === undefined) return false;
  master.configEpoch = configEpoch;
  report(core, 'warning', '+config-update-from', sender);
  const places = [announcedHost(core, old), old.port, masterHost, masterPort];
  reportText(core, 'warning', '+switch-master', master, [master.name, ...places].join(' '));
  switchAddress(core, master, address);
  runReconfigScript(core, master, 'observer', old, address);
  return true;
}
