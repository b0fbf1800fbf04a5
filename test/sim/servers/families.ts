/**
 * Gives a bundled node the habits and bugs of the server whose release it reports, where they matter for a move. The node
 * that users run has none of them. Sources: Redis 7.0 cluster.c, Valkey 9.1 cluster_legacy.c.
 */
import type { BusCore } from '../../../src/node/cluster/bus/bus-core.ts';
import { takeOver } from '../../../src/node/cluster/bus/candidacy.ts';
import type { ClusterNode } from '../../../src/node/cluster/bus/cluster-node.ts';
import { bumpConfigEpoch } from '../../../src/node/cluster/bus/epochs.ts';
import type { BusMachine } from '../../../src/node/cluster/bus/machine.ts';
import { followMaster } from '../../../src/node/cluster/bus/roles.ts';
import { HELD } from '../../../src/node/commands/dispatch/dispatcher.ts';
import type { RunningNode } from '../../../src/node/node.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';

export const families = ['redis-6.0', 'redis-7.0', 'valkey-8.1', 'valkey-9.1'] as const;

type Parts = RunningNode['parts'];

/** The usual delay of an election. */
const electionDelayMs = 750;

export function behaveLike(release: string, parts: Parts): void {
  const { machine } = parts.cluster as NonNullable<Parts['cluster']>;
  announceLess(parts, machine.core, release === 'redis-6.0');
  if (release.startsWith('valkey')) {
    followClaimsLikeValkey(machine);
    electWithoutSlots(machine);
  }
  if (release.startsWith('valkey-9')) deleteStraysAtPromotion(parts, machine.core);
  blockInMigrate(parts, machine);
}

/** No server broadcasts its slots after ADDSLOTS or DELSLOTS, and Redis 6.0 does not after SETSLOT either. */
function announceLess({ dispatch }: Parts, core: BusCore, isSetSlotSilent: boolean): void {
  const { execute } = dispatch;
  const silent = ['ADDSLOTS', 'DELSLOTS', ...(isSetSlotSilent ? ['SETSLOT'] : [])];
  dispatch.execute = (session, argv) => {
    const commands = argv[0] === 'EXEC' ? (session.queue ?? []).map((queued) => queued.argv) : [argv];
    const [wasDue, epoch] = [core.announcementDue, core.state.myself.configEpoch];
    const reply = execute(session, argv);
    const announcesEpoch = core.settings.announcesEpochs && epoch !== core.state.myself.configEpoch;
    if (!announcesEpoch && commands.some(([, subcommand = '']) => silent.includes(subcommand)))
      core.announcementDue = wasDue;
    return reply;
  };
}

/** MIGRATE is synchronous: until the target answers, the source serves neither clients nor the cluster bus. */
function blockInMigrate({ migration, dispatch }: Parts, machine: BusMachine): void {
  let waiting: (() => void)[] | undefined;
  const [start, received, tick] = [migration.start, machine.received, machine.tick];
  const { execute } = dispatch;
  migration.start = (request, answer) => {
    const own: (() => void)[] = [];
    waiting = own;
    start.call(migration, request, (reply) => {
      waiting = undefined;
      answer(reply);
      for (const work of own) work();
    });
  };
  machine.received = (link, message) => {
    if (waiting === undefined) received.call(machine, link, message);
    else waiting.push(() => machine.received(link, message));
  };
  machine.tick = () => waiting ?? tick.call(machine);
  dispatch.execute = (session, argv) => {
    if (waiting === undefined || session.kind !== 'normal') return execute(session, argv);
    waiting.push(() => session.retry());
    return HELD;
  };
}

/** What clusterUpdateSlotsConfigWith of Valkey does beyond that of Redis. It runs only if a packet has news. */
function followClaimsLikeValkey(machine: BusMachine): void {
  const { core, received } = machine;
  machine.received = (link, message) => {
    const { header, body } = message;
    const sender = core.state.node(header.sender);
    const hasNews =
      link.open &&
      ['ping', 'pong', 'meet'].includes(body.type) &&
      header.masterId === undefined &&
      sender !== undefined &&
      (sender.isReplica || Buffer.compare(sender.slots.bitmap, header.slots) !== 0);
    received.call(machine, link, message);
    if (!hasNews || !sender.isMaster) return;
    followOpenSlots(core, sender, SlotSet.fromBitmap(header.slots));
    const { myself } = core.state;
    const isSucceeded = sender.formerMaster === myself && sender.configEpoch > myself.configEpoch;
    if (isSucceeded && myself.isMaster && myself.slots.size + sender.slots.size === 0)
      followMaster(core, sender);
  };
}

function followOpenSlots(core: BusCore, sender: ClusterNode, claimed: SlotSet): void {
  const { state } = core;
  const assign = (slot: number, owner: ClusterNode): void => {
    state.importing.delete(slot);
    state.deleteSlot(slot);
    state.addSlot(owner, slot);
    core.saveSoon('synced');
    core.updateStateSoon();
  };
  for (const [slot, target] of state.migrating) {
    if (state.owner(slot) === target) state.migrating.delete(slot);
    else if (sender.formerMaster === target && target.configEpoch < sender.configEpoch)
      state.migrating.set(slot, sender);
  }
  for (const [slot, source] of state.importing) {
    const isBeaten = (state.owner(slot)?.configEpoch ?? 0) < sender.configEpoch;
    if (claimed.has(slot) && source !== sender && isBeaten) assign(slot, sender);
    if (claimed.has(slot) || source !== sender || !state.myself.isMaster) continue;
    core.log('notice', `Taking slot ${slot}, which its source no longer claims.`);
    assign(slot, state.myself);
    bumpConfigEpoch(core);
  }
}

/** Valkey also replaces a master without slots. */
function electWithoutSlots(machine: BusMachine): void {
  const { core, tick } = machine;
  let sinceMs: number | undefined;
  machine.tick = () => {
    tick.call(machine);
    const { master } = core.state.myself;
    const isManual = core.manualFailover?.canStart === true;
    const isWanted =
      master?.slots.size === 0 &&
      master.replicas[0] === core.state.myself &&
      (isManual || (master.failed && !core.settings.replicaNoFailover && !core.host.lacksData));
    sinceMs = isWanted ? (sinceMs ?? core.nowMs) : undefined;
    if (sinceMs === undefined || (!isManual && core.nowMs - sinceMs < electionDelayMs)) return;
    bumpConfigEpoch(core);
    takeOver(core);
  };
}

/** verifyClusterConfigWithData: a promoted replica deletes the keys of slots that it neither owns nor imports. */
function deleteStraysAtPromotion({ databases }: Parts, { state, host }: BusCore): void {
  const { inheritSlots } = state;
  state.inheritSlots = (from, heir) => {
    inheritSlots.call(state, from, heir);
    if (heir !== state.myself) return;
    const filled = new Set(databases.flatMap((one) => Array.from(one.entries(), ({ key }) => keySlot(key))));
    host.deleteKeysInSlots(
      [...filled].filter((slot) => state.owner(slot) !== heir && !state.importing.has(slot)),
    );
  };
}
