/** Writes to a cluster as an application does, remembers what was acknowledged, and looks for it afterwards. */
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { RawConnection, type RawReply } from '../../helpers/clients/raw-connection.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import type { World } from '../world/world.ts';
import type { Cluster, Node } from './cluster.ts';

const tags = slotTags();
/** The first slots of each of three masters, which are the first to move, and their last. */
export const usedSlots = [0, 5461, 10_923].flatMap((first) =>
  [0, 1, 2, 3, 5, 8, 13, 21, 34, 5455, 5459, 5460].map((offset) => first + offset),
);
/** Writes to a log append, so a later write cannot hide a lost one. A session is set and deleted. */
const keysOf = (slot: number): string[] =>
  ['log:a', 'log:b', 'log:c', 'session'].map((name) => `${name}:{${tags[slot]}}`);

/** A write that is refused with one of these has no effect. */
const refusals = /^(MOVED|ASK|TRYAGAIN|CLUSTERDOWN|LOADING|BUSY|MASTERDOWN|UNBLOCKED|READONLY)\b/;
const maxRedirections = 5;
const pauseMs = 250;

interface Write {
  /** Null for a deletion. */
  readonly value: string | null;
  /** Undefined if the connection was lost before the reply. */
  readonly node: Node | undefined;
  /** The replication offset of that node after it. */
  readonly offset: number;
  readonly timeMs: number;
  /** False if a failover may have lost it. */
  isSafe: boolean;
}

export class Application {
  /** Most writes go to these. */
  busySlots: readonly number[] = usedSlots;
  deletionCount = 0;
  readonly failures: string[] = [];
  readonly #deletes: boolean;
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #writes = new Map(usedSlots.flatMap(keysOf).map((key) => [key, [] as Write[]]));
  readonly #underWay = new Map<string, Promise<void>>();
  readonly #routes = new Map<number, Node>();
  readonly #connections = new Map<Node, Promise<RawConnection>>();
  #count = 0;
  #timer: { cancel(): void } | undefined;

  constructor(world: World, cluster: Cluster) {
    this.#world = world;
    this.#cluster = cluster;
    this.#deletes = world.random.below(2) === 0;
  }

  get writeCount(): number {
    return this.#count;
  }

  async start(): Promise<void> {
    await Promise.all([...this.#writes.keys()].map((key) => this.#write(key)));
    this.#timer = this.#world.scheduler.every(pauseMs, () => this.writeOnce());
  }

  /** Each key has one write at a time, so that their order is known. */
  writeOnce(): void {
    const world = this.#world;
    const key = world.pick(keysOf(world.pick(world.random.below(4) > 0 ? this.busySlots : usedSlots)));
    if (this.#timer === undefined || this.#underWay.has(key)) return;
    this.#underWay.set(
      key,
      this.#write(key).finally(() => this.#underWay.delete(key)),
    );
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    await Promise.all(this.#underWay.values());
  }

  /** A failover loses what the master has acknowledged since `sinceMs` and beyond the offset of its replica. */
  excuse(master: Node, offset: number, sinceMs: number): void {
    for (const write of [...this.#writes.values()].flat())
      if (write.node === master && (write.offset > offset || write.timeMs >= sinceMs)) write.isSafe = false;
  }

  /** trib cannot notice that a key in flight was lost if it was written anew after the failure. */
  excuseRewritten(key: string, sinceMs: number): void {
    const writes = this.#writes.get(key) ?? [];
    const last = writes.findLast(({ node }) => node !== undefined);
    if (last === undefined || last.timeMs < sinceMs) return;
    for (const write of writes) write.isSafe &&= write.timeMs >= sinceMs && write.node === last.node;
  }

  /** A key that is deleted on the successor of a source returns with the value that the target has already. */
  excuseDeletions(slots: readonly number[], shard: readonly Node[], sinceMs: number): void {
    for (const key of slots.flatMap(keysOf)) {
      const writes = this.#writes
        .get(key)
        ?.filter(({ timeMs, node }) => timeMs >= sinceMs && shard.includes(node as Node));
      const last = writes?.findLastIndex(({ value }) => value === null) ?? -1;
      for (const write of writes?.slice(0, last + 1) ?? []) write.isSafe = false;
    }
  }

  /** For slots of which trib has reported a loss. */
  excuseSlots(slots: readonly number[]): void {
    for (const key of slots.flatMap(keysOf))
      for (const write of this.#writes.get(key) ?? []) write.isSafe = false;
  }

  /** What the logs must contain by now. */
  get entries(): string[] {
    return [...this.#writes].flatMap(([key, writes]) =>
      key.startsWith('log') ? writes.flatMap(({ isSafe, value }) => (isSafe ? String(value) : [])) : [],
    );
  }

  /** Call it after `stop`. */
  async differences(): Promise<string[]> {
    const found = [...this.failures];
    for (const [key, writes] of this.#writes) {
      const { reply } = await this.#send(['GET', key]);
      const value = reply === null ? null : String(reply);
      const problem = key.startsWith('log')
        ? problemOfLog(value ?? '', writes)
        : problemOfSession(value, writes);
      if (problem !== undefined) found.push(`${key} in slot ${keySlot(key)} ${problem}`);
    }
    return found;
  }

  async #write(key: string): Promise<void> {
    const isLog = key.startsWith('log');
    const value = isLog || !this.#deletes || this.#world.random.below(3) > 0 ? `<${++this.#count}>` : null;
    if (value === null) this.deletionCount++;
    const { reply, node } = await this.#send(
      value === null ? ['DEL', key] : [isLog ? 'APPEND' : 'SET', key, value],
    );
    if (reply instanceof Error) {
      if (!refusals.test(reply.message)) this.failures.push(`A write to ${key} failed: ${reply.message}`);
      return;
    }
    const offset = node?.report?.offset ?? Number.POSITIVE_INFINITY;
    const timeMs = this.#world.scheduler.timeMs;
    this.#writes.get(key)?.push({ value, node, offset, timeMs, isSafe: node !== undefined });
  }

  /** Follows redirections. Without `node`, the connection was lost. */
  async #send(command: readonly string[]): Promise<{ reply?: RawReply | undefined; node?: Node }> {
    const slot = keySlot(command[1] as string);
    const { members, all } = this.#cluster;
    let node = this.#routes.get(slot) as Node;
    if (!members.includes(node)) node = this.#world.pick(members);
    for (let [asking, count] = [false, 0]; ; count++) {
      const replies = await this.#connectionTo(node)
        .then((connection) => connection.pipeline(asking ? [['ASKING'], command] : [command]))
        .catch(() => void this.#connections.delete(node));
      if (replies === undefined) return {};
      const reply = replies.at(-1);
      const [, kind, port] = (reply instanceof Error && /^(MOVED|ASK) .*:(\d+)$/.exec(reply.message)) || [];
      if (kind === undefined || count === maxRedirections) return { reply, node };
      node = all.find((one) => one.port === Number(port)) as Node;
      asking = kind === 'ASK';
      if (!asking) this.#routes.set(slot, node);
    }
  }

  async #connectionTo(node: Node): Promise<RawConnection> {
    const known = await this.#connections.get(node);
    if (known?.isOpen) return known;
    const opening = RawConnection.open(node.port);
    this.#connections.set(node, opening);
    return opening;
  }
}

function problemOfLog(value: string, writes: readonly Write[]): string | undefined {
  const entries: string[] = value.match(/<\d+>/g) ?? [];
  const lost = writes.filter((write) => write.isSafe && !entries.includes(String(write.value)));
  const [first] = lost;
  if (first !== undefined)
    return `lacks ${lost.length} writes, such as ${first.value} on ${first.node?.address} at ${(first.timeMs / 1000).toFixed(4)}`;
  const surplus = entries.filter(
    (entry, index) => entries.indexOf(entry) !== index || !writes.some((write) => write.value === entry),
  );
  return surplus.length > 0 ? `has ${surplus.join('')} twice, or although it was refused` : undefined;
}

/** It has the last safe write, or one that may have come later. */
function problemOfSession(value: string | null, writes: readonly Write[]): string | undefined {
  const last = writes.findLastIndex(({ isSafe }) => isSafe);
  const possible = writes.filter(({ node }, index) => index >= last || node === undefined);
  if ((last < 0 && value === null) || possible.some((write) => write.value === value)) return undefined;
  return `is ${value}, and not ${writes[last]?.value}`;
}
