/**
 * Enumerates all inconsistent states of a slot on three masters (which masters own it, which have it open, and which
 * keys with which values are on which master), and creates them on a real cluster, many slots at a time.
 */
import { SLOT_COUNT } from '../../../src/protocol/slots/key-slot.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { parseInfo } from '../../../src/protocol/text/info.ts';
import { parseNodes } from '../../../src/protocol/text/nodes.ts';
import { hasTrait } from '../../../src/protocol/text/releases.ts';
import { versionOf } from '../../../src/protocol/text/server-replies.ts';
import type { RawReply } from '../clients/raw-connection.ts';
import { run } from '../data/expiring-hashes.ts';
import { slotTags } from '../data/slot-tags.ts';
import { isRedis6 } from '../servers/engines.ts';
import { type ClusterEngine, type ClusterMember, MixedCluster } from '../servers/mixed-cluster.ts';
import { until } from '../servers/servers.ts';
import { BusCut } from './bus-cut.ts';

/** The state of the slot on one master. `other` is the index of the other master. */
interface Part {
  readonly owns: boolean;
  readonly open: { readonly state: 'migrating' | 'importing'; readonly other: number } | undefined;
}

/** A key that is on the masters with these indexes, with the same or with different values. */
interface Placed {
  readonly on: readonly number[];
  readonly same: boolean;
}

export interface BrokenState {
  readonly parts: readonly Part[];
  readonly keys: readonly Placed[];
}

const places = [0, 1, 2] as const;

/** Possible states on one master. An owner cannot import. */
function partsOf(place: number): Part[] {
  const others = places.filter((other) => other !== place);
  const migrating = others.map((other) => ({ state: 'migrating' as const, other }));
  const importing = others.map((other) => ({ state: 'importing' as const, other }));
  return [
    ...[undefined, ...migrating].map((open) => ({ owns: true, open })),
    ...[undefined, ...migrating, ...importing].map((open) => ({ owns: false, open })),
  ];
}

const together: readonly Placed[] = [[0], [1], [2], [0, 1], [0, 2], [1, 2], [0, 1, 2]].map((on) => ({
  on,
  same: true,
}));
const apart: readonly Placed[] = together
  .filter(({ on }) => on.length > 1)
  .map(({ on }) => ({ on, same: false }));
const [onA, onB, onC] = together as [Placed, Placed, Placed];

/** The possible sets of keys in a slot, with their locations. */
const placements: readonly (readonly Placed[])[] = [
  [],
  ...together.map((placed) => [placed]),
  ...apart.map((placed) => [placed]),
  [onA, onB],
  [onA, onC],
  [onB, onC],
  [onA, onB, onC],
  [onA, onA, onA, onB],
  [onB, onC, onC, onC],
  [{ on: [0, 1], same: true }, onC, onC],
  [{ on: [0, 1], same: false }, onC, onA],
  together,
  [...together, ...apart],
];

/** All combinations of 512 ownership states with each set of keys. */
export function allStates(): BrokenState[] {
  const states: BrokenState[] = [];
  for (const keys of placements) {
    for (const a of partsOf(0)) {
      for (const b of partsOf(1)) for (const c of partsOf(2)) states.push({ parts: [a, b, c], keys });
    }
  }
  return states;
}

/** An even sample. Another `offset`, from 0 to 1, gives other states. */
export function sampleOfStates(size: number, offset = 0): BrokenState[] {
  const states = allStates();
  const step = states.length / size;
  return Array.from(
    { length: size },
    (_, index) => states[Math.floor((index + offset) * step)] as BrokenState,
  );
}

/** Describes a state: "A owns migrating B; B importing A; C - | A AB!". "!" marks a key with different values. */
export function describeState({ parts, keys }: BrokenState): string {
  const name = (place: number): string => 'ABC'[place] ?? '?';
  const masters = parts.map(({ owns, open }, place) => {
    const words = [owns ? 'owns' : '', open === undefined ? '' : `${open.state} ${name(open.other)}`];
    return `${name(place)} ${words.filter((word) => word !== '').join(' ') || '-'}`;
  });
  const locations = keys.map(({ on, same }) => on.map(name).join('') + (same ? '' : '!'));
  return `${masters.join('; ')} | ${locations.join(' ') || 'no keys'}`;
}

export function isConflict({ keys }: BrokenState): boolean {
  return keys.some(({ on, same }) => on.length > 1 && !same);
}

export function ownersIn({ parts }: BrokenState): number {
  return parts.filter(({ owns }) => owns).length;
}

/** The state of a slot after a repair. */
export interface Outcome {
  /** All nodes agree on one owner, the slot is not open, and all keys are on the owner only. */
  readonly repaired: boolean;
  /** Keys that no longer exist on any master. */
  readonly lost: readonly string[];
  /** Existing keys that lost one of their values. */
  readonly overwritten: readonly string[];
  /** Keys with a single value that clients do not get. */
  readonly unserved: readonly string[];
}

const tags = slotTags();

/** Returns the key with this index in the slot. */
function keyOf(slot: number, index: number): string {
  return `{${tags[slot]}}:${index}`;
}

function placedValue(index: number, { same }: Placed, place: number): string {
  return same ? `value ${index}` : `value ${index} of ${place}`;
}

export class BrokenCluster {
  readonly members: readonly ClusterMember[];
  readonly bus: BusCut;
  readonly ids: readonly string[];
  readonly #cluster: MixedCluster;

  private constructor(cluster: MixedCluster, bus: BusCut, ids: readonly string[]) {
    this.#cluster = cluster;
    this.members = cluster.members;
    this.bus = bus;
    this.ids = ids;
  }

  /** Starts three masters that own all slots and agree on the configuration. */
  static async start(engine: ClusterEngine): Promise<BrokenCluster> {
    const bus = await BusCut.start(places.length);
    const cluster = await MixedCluster.start(
      places.map(() => engine),
      (index) => [
        ...['--cluster-announce-bus-port', String(bus.portOf(index)), '--cluster-node-timeout', '60000'],
        ...['--repl-diskless-sync-delay', '0'],
        // Introduced in 7.0.
        ...(isRedis6(engine) ? [] : ['--cluster-allow-replica-migration', 'no']),
      ],
    );
    try {
      const { members } = cluster;
      for (const [index, member] of members.entries()) {
        bus.leadsTo(index, member.busPort);
        await member.text('CLUSTER', 'SET-CONFIG-EPOCH', index + 1);
      }
      await cluster.shareSlots(...places);
      for (const [index, member] of members.entries()) {
        for (const other of places.slice(0, index)) {
          const { port } = cluster.member(other);
          await member.text('CLUSTER', 'MEET', '127.0.0.1', port, bus.portOf(other));
        }
      }
      await cluster.untilJoined();
      await cluster.untilAgreed();
      const ids = await Promise.all(members.map((member) => member.id()));
      return new BrokenCluster(cluster, bus, ids);
    } catch (error) {
      await cluster.stop();
      await bus.stop();
      throw error;
    }
  }

  get seed(): { readonly host: string; readonly port: number } {
    return { host: '127.0.0.1', port: this.#cluster.member(0).port };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.bus.stop();
    await this.#cluster.stop();
  }

  /** Reconnects the bus and waits until all nodes agree. */
  async settle(): Promise<void> {
    this.bus.heal();
    await this.#cluster.untilAgreed();
    await this.#cluster.untilJoined();
  }

  /** Disconnects the bus and creates the given state of each slot. The slots must be consistent before. */
  async break(states: ReadonlyMap<number, BrokenState>): Promise<void> {
    this.bus.cut();
    await Promise.all(this.members.map((member, place) => this.#breakOn(member, place, states)));
    await this.bus.drop();
  }

  async #breakOn(
    member: ClusterMember,
    place: number,
    states: ReadonlyMap<number, BrokenState>,
  ): Promise<void> {
    const slots = [...states.keys()];
    // A packet that arrived just before the cut may take a slot. Between two requests, a server reads what has arrived.
    for (let request = 0; request < 3; request++) await member.text('PING');
    // Own the slots temporarily, so that the master accepts their keys.
    await run(member.client, [
      ['CLUSTER', 'DELSLOTS', ...slots],
      ['CLUSTER', 'ADDSLOTS', ...slots],
    ]);
    await untilServing(member);
    const commands: (string | number)[][] = [];
    for (const [slot, { keys }] of states) {
      for (const [index, placed] of keys.entries()) {
        if (placed.on.includes(place))
          commands.push(['SET', keyOf(slot, index), placedValue(index, placed, place)]);
      }
    }
    for (const [slot, { parts }] of states) {
      const { owns, open } = parts[place] as Part;
      const otherId = this.ids[open?.other ?? 0] ?? '';
      if (open?.state === 'migrating') commands.push(['CLUSTER', 'SETSLOT', slot, 'MIGRATING', otherId]);
      if (owns) continue;
      commands.push(['CLUSTER', 'DELSLOTS', slot]);
      if (open?.state !== 'importing') continue;
      commands.push(['CLUSTER', 'SETSLOT', slot, 'IMPORTING', otherId]);
      // While a node imports a slot, it ignores the bus. Set the owner on half of the importers with SETSLOT NODE.
      const winner = places.findLast((other) => parts[other]?.owns === true);
      if (winner !== undefined && slot % 2 === 0)
        commands.push(['CLUSTER', 'SETSLOT', slot, 'NODE', this.ids[winner] ?? '']);
    }
    await run(member.client, commands);
  }

  /** Determines the outcome for each slot from the views and the keys of all masters. */
  async inspect(states: ReadonlyMap<number, BrokenState>): Promise<Map<number, Outcome>> {
    const views = await Promise.all(this.members.map((member) => this.#viewOf(member)));
    const held = await Promise.all(this.members.map((member) => heldOn(member, states)));
    const outcomes = new Map<number, Outcome>();
    for (const [slot, { keys }] of states) {
      const claims = places.filter((place) => views[place]?.owners[slot] === this.ids[place]);
      const [owner = -1] = claims;
      const agreed = views.every(({ owners }) => owners[slot] === this.ids[owner]);
      const closed = views.every(({ open }) => !open.has(slot));
      // If the owner does not have a key, a client is redirected to the other node of the open slot.
      const askedId = views[owner]?.open.get(slot);
      const asked = places.find((place) => this.ids[place] === askedId && views[place]?.open.has(slot)) ?? -1;
      const on = (place: number): ReadonlyMap<number, string> => held[place]?.get(slot) ?? new Map();
      const found = new Map<number, Set<string>>();
      for (const place of places) {
        for (const [index, value] of on(place)) found.set(index, (found.get(index) ?? new Set()).add(value));
      }
      const [lost, overwritten, unserved]: [string[], string[], string[]] = [[], [], []];
      for (const [index, placed] of keys.entries()) {
        const there = found.get(index);
        const key = keyOf(slot, index);
        if (there === undefined) lost.push(key);
        const values = new Set(placed.on.map((place) => placedValue(index, placed, place)));
        if (there !== undefined && [...values].some((value) => !there.has(value))) overwritten.push(key);
        const served = on(owner).get(index) ?? on(asked).get(index) ?? '';
        if (values.size === 1 && !values.has(served)) unserved.push(key);
      }
      const strays = places.some((place) => place !== owner && on(place).size > 0);
      outcomes.set(slot, {
        repaired: claims.length === 1 && agreed && closed && !strays && lost.length === 0,
        lost,
        overwritten,
        unserved,
      });
    }
    return outcomes;
  }

  async #viewOf(
    member: ClusterMember,
  ): Promise<{ readonly owners: readonly string[]; readonly open: ReadonlyMap<number, string> }> {
    const lines = parseNodes(await member.text('CLUSTER', 'NODES'));
    const owners: string[] = new Array(SLOT_COUNT).fill('');
    for (const { id, slots } of lines) for (const slot of SlotSet.fromRanges(slots)) owners[slot] = id;
    const own = lines.find(({ flags }) => flags.includes('myself'));
    return {
      owners,
      open: new Map(
        [...(own?.importing ?? []), ...(own?.migrating ?? [])].map(({ slot, nodeId }) => [slot, nodeId]),
      ),
    };
  }

  /** Like inspect, after the result has stopped changing, because a repair may still propagate. */
  async inspectAtRest(states: ReadonlyMap<number, BrokenState>): Promise<Map<number, Outcome>> {
    let outcomes = await this.inspect(states);
    let previous = '';
    let sinceMs = performance.now();
    await until(async () => {
      outcomes = await this.inspect(states);
      const now = JSON.stringify([...outcomes]);
      if (now !== previous) sinceMs = performance.now();
      previous = now;
      const restMs = [...outcomes.values()].every(({ repaired }) => repaired) ? 0 : 1500;
      return performance.now() - sinceMs >= restMs;
    }, 'the slots to stop changing');
    return outcomes;
  }

  /** Deletes the keys of these slots on all masters and assigns the slots to the first, to prepare for other states. */
  async clear(states: ReadonlyMap<number, BrokenState>): Promise<void> {
    this.bus.cut();
    const slots = [...states.keys()];
    // A packet that arrived just before the cut may take a slot again.
    await until(() => this.#deleteKeys(slots, states), 'the keys to be deleted');
    const [first, ...others] = this.members;
    for (const member of others) {
      await run(
        member.client,
        slots.map((slot) => ['CLUSTER', 'SETSLOT', slot, 'NODE', this.ids[0] ?? '']),
      );
    }
    if (first !== undefined) await run(first.client, [['CLUSTER', 'BUMPEPOCH']]);
    await this.bus.drop();
    await this.settle();
  }

  /** Returns false if a master lost a slot meanwhile. */
  async #deleteKeys(slots: readonly number[], states: ReadonlyMap<number, BrokenState>): Promise<boolean> {
    for (const member of this.members) {
      const lines = parseNodes(await member.text('CLUSTER', 'NODES'));
      const bound = new SlotSet(lines.flatMap((line) => [...SlotSet.fromRanges(line.slots)]));
      const toDelete = slots.filter((slot) => bound.has(slot));
      await run(member.client, [
        ...(toDelete.length === 0 ? [] : [['CLUSTER', 'DELSLOTS', ...toDelete]]),
        ['CLUSTER', 'ADDSLOTS', ...slots],
        ...slots.map((slot) => ['CLUSTER', 'SETSLOT', slot, 'STABLE']),
      ]);
      await untilServing(member);
      const deletions = [...states].flatMap(([slot, { keys }]) =>
        keys.map((_, index) => ['DEL', keyOf(slot, index)]),
      );
      const replies = deletions.length === 0 ? [] : await member.client.pipeline(deletions);
      if (replies.some((reply) => reply instanceof Error)) return false;
    }
    return true;
  }
}

async function untilServing(member: ClusterMember): Promise<void> {
  await until(async () => (await member.info('cluster_state')) === 'ok', `${member.port} to serve`);
}

/** Returns the values that a master has of the keys in these states, by slot and index of the key. */
async function heldOn(
  member: ClusterMember,
  states: ReadonlyMap<number, BrokenState>,
): Promise<Map<number, Map<number, string>>> {
  const wanted = [...states].flatMap(([slot, { keys }]) => keys.map((_, index) => ({ slot, index })));
  const answers = await member.client.pipeline(
    wanted.flatMap(({ slot, index }) => [['ASKING'], ['GET', keyOf(slot, index)]]),
  );
  const counts = await member.client.pipeline(
    [...states.keys()].map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', slot]),
  );
  const held = new Map<number, Map<number, string>>();
  for (const [at, { slot, index }] of wanted.entries()) {
    const reply: RawReply = answers[at * 2 + 1] ?? null;
    // MOVED or ASK: the key is missing, or not accessible. The number of keys in the slot tells which.
    if (!Buffer.isBuffer(reply)) continue;
    const ofSlot = held.get(slot) ?? new Map<number, string>();
    ofSlot.set(index, String(reply));
    held.set(slot, ofSlot);
  }
  const isUncounted = await uncountedOn(member);
  for (const [at, slot] of [...states.keys()].entries()) {
    const hidden = Number(counts[at]) - (held.get(slot)?.size ?? 0);
    if (hidden === 0 && !isUncounted(slot)) continue;
    // The master only returns the inaccessible keys while it imports the slot.
    await readHiddenKeys(member, slot, states, held);
  }
  return held;
}

/** Returns a test for the slots in which COUNTKEYSINSLOT of this server finds no keys although it may have some. */
async function uncountedOn(member: ClusterMember): Promise<(slot: number) => boolean> {
  const hides = hasTrait(versionOf(parseInfo(await member.text('INFO', 'server'))), 'hides-unowned-keys');
  const own = parseNodes(await member.text('CLUSTER', 'NODES')).find(({ flags }) => flags.includes('myself'));
  const others = SlotSet.fromRanges(own?.slots ?? []);
  for (const { slot } of own?.importing ?? []) others.add(slot);
  return (slot) => hides && !others.has(slot);
}

/** Temporarily imports a slot on a node, to read its inaccessible keys. */
async function readHiddenKeys(
  member: ClusterMember,
  slot: number,
  states: ReadonlyMap<number, BrokenState>,
  held: Map<number, Map<number, string>>,
): Promise<void> {
  const lines = parseNodes(await member.text('CLUSTER', 'NODES'));
  const other = lines.find(({ flags }) => !flags.includes('myself'))?.id ?? '';
  const keys = states.get(slot)?.keys ?? [];
  const bound = lines.some(({ slots }) => SlotSet.fromRanges(slots).has(slot));
  const replies = await member.client.pipeline([
    ['CLUSTER', 'SETSLOT', slot, 'IMPORTING', other],
    ...(bound ? [] : [['CLUSTER', 'SETSLOT', slot, 'NODE', other]]),
    ...keys.flatMap((_, index) => [['ASKING'], ['GET', keyOf(slot, index)]]),
    ['CLUSTER', 'SETSLOT', slot, 'STABLE'],
  ]);
  const first = bound ? 1 : 2;
  const ofSlot = held.get(slot) ?? new Map<number, string>();
  for (const index of keys.keys()) {
    const reply = replies[first + index * 2 + 1];
    if (Buffer.isBuffer(reply)) ofSlot.set(index, String(reply));
  }
  held.set(slot, ofSlot);
}
