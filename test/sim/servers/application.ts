/** Writes to a cluster as an application does, remembers what was acknowledged, and looks for it afterwards. */
import type { ByteString } from '../../../src/node/keyspace/types/string/byte-string.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { RawConnection, type RawReply } from '../../helpers/clients/raw-connection.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import type { World } from '../world/world.ts';
import type { Cluster } from './cluster.ts';
import type { Server } from './server.ts';

const tags = slotTags();
/**
 * Writes to a log append, so a later write cannot hide a lost one. A session is set with an expiry, and deleted. A record
 * is written once. Items are added under new names, and one DEL removes all of a slot. Names with "other" are in database 1.
 */
const names = ['log:a', 'log:b', 'session', 'record', 'item:a', 'item:b', 'log:other', 'record:other'];
const databaseOf = (key: string): number => (key.includes('other') ? 1 : 0);
const sessionSeconds = '86400';

/** A write that is refused with one of these has no effect. */
const refusals = /^(MOVED|ASK|TRYAGAIN|CLUSTERDOWN|LOADING|BUSY|MASTERDOWN|UNBLOCKED|READONLY)\b/;
const maxRedirections = 5;
const pauseMs = 250;

export interface Write {
  /** Null for a deletion. */
  readonly value: string | null;
  /** Undefined if the connection was lost before the reply. */
  readonly node: Server | undefined;
  /** The replication ID and offset of that node after it. */
  readonly replicationId: string | undefined;
  readonly offset: number;
  readonly timeMs: number;
  /** The node owned the slot, so that no move had keys of it on their way there. */
  readonly wasOwner?: boolean;
  /** False if no surviving node has received it. */
  isSafe: boolean;
}

export interface Harm {
  readonly key: string;
  readonly slot: number;
  /** "outdated": it lacks writes. "back": it exists although it was deleted. "wrong": no failure explains it. */
  readonly kind: 'missing' | 'outdated' | 'back' | 'wrong';
  readonly text: string;
  /** For "back". */
  readonly deletion?: Write | undefined;
}

export class Application {
  /** Most writes go to these. */
  busySlots: readonly number[];
  deletionCount = 0;
  readonly failures: string[] = [];
  /** When a request got CLUSTERDOWN, and from which node. */
  readonly downs: { readonly timeMs: number; readonly node: Server | undefined }[] = [];
  readonly #slots: readonly number[];
  readonly #deletes: boolean;
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #writes: Map<string, Write[]>;
  readonly #underWay = new Map<string, Promise<void>>();
  readonly #routes = new Map<number, Server>();
  readonly #connections = new Map<Server, Promise<RawConnection>>();
  #count = 0;
  #timer: { cancel(): void } | undefined;

  constructor(world: World, cluster: Cluster, slots: readonly number[]) {
    this.#world = world;
    this.#cluster = cluster;
    this.#slots = this.busySlots = slots;
    this.#deletes = world.random.below(2) === 0;
    this.#writes = new Map(slots.flatMap((slot) => this.#keysOf(slot)).map((key) => [key, []]));
  }

  get writeCount(): number {
    return this.#count;
  }

  /** Writes each key once. */
  async fill(): Promise<void> {
    await Promise.all([...this.#writes.keys()].map((key) => this.#write(key)));
  }

  start(): void {
    this.#timer = this.#world.scheduler.every(pauseMs, () => this.writeOnce());
  }

  /** Each key has one write at a time, so that their order is known. */
  writeOnce(): void {
    if (this.#timer === undefined) return;
    const world = this.#world;
    const slot = world.pick(world.random.below(4) > 0 ? this.busySlots : this.#slots);
    const kind = world.pick(['change', 'change', 'change', 'add', this.#deletes ? 'delete' : 'add']);
    const changing = this.#keysOf(slot).filter((name) => /^(log|session)/.test(name));
    const added = `item:${this.#count + 1}:{${tags[slot]}}`;
    const keys = kind === 'delete' ? this.#itemsOf(slot) : [kind === 'add' ? added : world.pick(changing)];
    const [key] = keys;
    if (key === undefined || keys.some((one) => this.#underWay.has(one))) return;
    if (kind === 'add') this.#writes.set(key, []);
    const writing = (
      kind === 'delete' ? this.#execute(['DEL', ...keys], keys, null) : this.#write(key)
    ).finally(() => {
      for (const one of keys) this.#underWay.delete(one);
    });
    for (const one of keys) this.#underWay.set(one, writing);
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    await Promise.all(this.#underWay.values());
  }

  excuse(isLost: (write: Write, key: string) => boolean): void {
    for (const [key, writes] of this.#writes)
      for (const write of writes) if (isLost(write, key)) write.isSafe = false;
  }

  /** The keys whose whole value a later write has replaced. A loss before that leaves no trace. Call it before `findHarm`. */
  replacedSince(sinceMs: number): string[] {
    return [...this.#writes].flatMap(([key, writes]) =>
      key.startsWith('session') && writes.some(({ timeMs }) => timeMs > sinceMs) ? key : [],
    );
  }

  /** What the logs must contain by now. */
  get entries(): string[] {
    return [...this.#writes].flatMap(([key, writes]) =>
      key.startsWith('log') ? writes.flatMap(({ isSafe, value }) => (isSafe ? String(value) : [])) : [],
    );
  }

  /** The keys that any of these nodes has in memory. */
  keysOn(nodes: readonly Server[]): Set<string> {
    return new Set([...this.#writes.keys()].filter((key) => nodes.some((node) => holds(node, key))));
  }

  /** Does what trib asks for if two masters have different copies of a key: both get all writes. Call it after `stop`. */
  mergeCopies(): void {
    for (const key of this.#writes.keys()) {
      const holders = this.#cluster.masters.filter((node) => holds(node, key));
      if (holders.length < 2) continue;
      const copies = holders.map(({ parts }) => parts.databases[databaseOf(key)]?.peek(key));
      const entries = [
        ...new Set(
          copies.flatMap((copy) => entriesIn((copy as { value: string | ByteString }).value.slice())),
        ),
      ];
      entries.sort((one, other) => one.localeCompare(other, 'en', { numeric: true }));
      const value = entries.slice(key.startsWith('log') ? 0 : -1).join('');
      const expireAtMs = copies[0]?.expireAtMs ?? -1;
      for (const { parts } of holders) {
        parts.databases[databaseOf(key)]?.set(key, value, expireAtMs);
        parts.propagation.feed(databaseOf(key), ['SET', key, value, 'KEEPTTL']);
      }
    }
  }

  /** Reads every key, and from then on expects what it has read. Call it after `stop`. */
  async findHarm(): Promise<Harm[]> {
    const found: Harm[] = [];
    for (const [key, writes] of this.#writes) {
      const { reply, node } = await this.#send(['GET', key]);
      if (reply instanceof Error || node === undefined) throw new Error(`${key} cannot be read: ${reply}`);
      const value = reply === null ? null : String(reply);
      const lacksExpiry = key.startsWith('session') && (await this.#send(['PTTL', key])).reply === -1;
      const harm = lacksExpiry
        ? { kind: 'wrong' as const, text: 'has lost its expiry' }
        : (key.startsWith('log') ? harmToLog : harmToValue)(value, writes);
      const slot = keySlot(key);
      if (harm !== undefined) found.push({ ...harm, key, slot, text: `${key} in slot ${slot} ${harm.text}` });
      const values = key.startsWith('log') ? entriesIn(value) : [value];
      const settled = { node, replicationId: undefined, offset: 0, timeMs: 0, isSafe: true };
      this.#writes.set(
        key,
        values.map((one) => ({ ...settled, value: one })),
      );
    }
    return found;
  }

  #keysOf(slot: number): string[] {
    return names
      .filter((name) => databaseOf(name) < this.#cluster.databases)
      .map((name) => `${name}:{${tags[slot]}}`);
  }

  /** Those that exist. */
  #itemsOf(slot: number): string[] {
    return [...this.#writes].flatMap(([key, writes]) =>
      key.startsWith('item') && keySlot(key) === slot && writes.at(-1)?.value ? key : [],
    );
  }

  #write(key: string): Promise<void> {
    const isSession = key.startsWith('session');
    const value =
      isSession && this.#deletes && this.#world.random.below(3) === 0 ? null : `<${++this.#count}>`;
    const setting = isSession ? ['SET', key, `${value}`, 'EX', sessionSeconds] : ['APPEND', key, `${value}`];
    return this.#execute(value === null ? ['DEL', key] : setting, [key], value);
  }

  async #execute(command: readonly string[], keys: readonly string[], value: string | null): Promise<void> {
    if (value === null) this.deletionCount++;
    const { reply, node } = await this.#send(command);
    const { timeMs } = this.#world.scheduler;
    if (reply instanceof Error) {
      if (reply.message.startsWith('CLUSTERDOWN')) this.downs.push({ timeMs, node });
      if (!refusals.test(reply.message)) this.failures.push(`A write to ${keys} failed: ${reply.message}`);
      return;
    }
    // A node that has died since its reply may have passed the write on, or not.
    const stream = node?.isRunning ? node.parts.replication : undefined;
    const position = { replicationId: stream?.replicationId, offset: stream?.offset ?? 0 };
    const wasOwner = this.#cluster.ownersOf(keySlot(keys[0] as string)).includes(node as Server);
    for (const key of keys)
      this.#writes
        .get(key)
        ?.push({ value, node, ...position, timeMs, wasOwner, isSafe: stream !== undefined });
  }

  /** Follows redirections. Without `node`, the connection was lost. */
  async #send(command: readonly string[]): Promise<{ reply?: RawReply | undefined; node?: Server }> {
    const key = command[1] as string;
    const slot = keySlot(key);
    const { members, all, databases } = this.#cluster;
    const select = databases > 1 ? [['SELECT', databaseOf(key)]] : [];
    if (members.length === 0) return {};
    let node = this.#routes.get(slot) as Server;
    if (!members.includes(node)) node = this.#world.pick(members);
    for (let [asking, count] = [false, 0]; ; count++) {
      const replies = await this.#connectionTo(node)
        .then((connection) => connection.pipeline([...select, ...(asking ? [['ASKING']] : []), command]))
        .catch(() => void this.#connections.delete(node));
      if (replies === undefined) return {};
      const reply = replies.at(-1);
      const [, kind, port] = (reply instanceof Error && /^(MOVED|ASK) .*:(\d+)$/.exec(reply.message)) || [];
      if (kind === undefined || count === maxRedirections) return { reply, node };
      node = all.find((one) => one.port === Number(port)) as Server;
      asking = kind === 'ASK';
      if (!asking) this.#routes.set(slot, node);
    }
  }

  async #connectionTo(node: Server): Promise<RawConnection> {
    const known = await this.#connections.get(node);
    if (known?.isOpen) return known;
    const opening = RawConnection.open(node.port);
    this.#connections.set(node, opening);
    return opening;
  }
}

function holds({ parts }: Server, key: string): boolean {
  return parts.databases[databaseOf(key)]?.peek(key) !== undefined;
}

function entriesIn(value: string | null): string[] {
  return value?.match(/<\d+>/g) ?? [];
}

type Found = Pick<Harm, 'kind' | 'text' | 'deletion'> | undefined;

function harmToLog(value: string | null, writes: readonly Write[]): Found {
  const entries = entriesIn(value);
  const surplus = entries.filter(
    (entry, index) => entries.indexOf(entry) !== index || !writes.some((write) => write.value === entry),
  );
  if (surplus.length > 0)
    return { kind: 'wrong', text: `has ${surplus.join('')} twice, or although it was refused` };
  const lost = writes.filter((write) => write.isSafe && !entries.includes(String(write.value)));
  const [first] = lost;
  if (first === undefined) return undefined;
  if (value === null) return { kind: 'missing', text: 'is missing' };
  const text = `lacks ${lost.length} writes, such as ${first.value} on ${first.node?.address} at ${(first.timeMs / 1000).toFixed(4)}`;
  return { kind: 'outdated', text };
}

/** It has the last safe write, or one that may have come later. */
function harmToValue(value: string | null, writes: readonly Write[]): Found {
  const last = writes.findLastIndex(({ isSafe }) => isSafe);
  const possible = writes.filter(({ node }, index) => index >= last || node === undefined);
  if ((last < 0 && value === null) || possible.some((write) => write.value === value)) return undefined;
  if (value === null) return { kind: 'missing', text: 'is missing' };
  const expected = writes[last]?.value;
  const text = `is ${value}, and not ${expected}`;
  return expected === null ? { kind: 'back', text, deletion: writes[last] } : { kind: 'outdated', text };
}
