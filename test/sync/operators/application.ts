/** The applications of one side. Each write leaves a unique mark in its key, by which it can be found again. */
import type { World } from '../../sim/world/world.ts';
import { Client, type Words } from '../client.ts';
import { type Contents, type Fault, keysOf, type Side } from './side.ts';

const additions: Readonly<Record<string, (key: string, mark: string) => Words>> = {
  string: (key, mark) => ['APPEND', key, mark],
  list: (key, mark) => ['RPUSH', key, mark],
  hash: (key, mark) => ['HSET', key, mark, 1],
  set: (key, mark) => ['SADD', key, mark],
  zset: (key, mark) => ['ZADD', key, 1, mark],
  stream: (key, mark) => ['XADD', key, '*', mark, 1],
};

export const allTypes = ['string', 'stream', ...Object.keys(additions)];

export function keysWith(types: readonly string[]): string[] {
  return ['a', 'b'].flatMap((prefix) =>
    types.flatMap((type, at) => [0, 1].map((copy) => `${prefix}:${type}:${2 * at + copy}`)),
  );
}

type Kind = 'add' | 'change' | 'delete' | 'expire';

const usualKinds: readonly Kind[] = ['add', 'add', 'change', 'change', 'delete', 'expire'];

/** The mark of a deletion. */
export const deleted = 'deleted';
const isExpiry = (mark: string): boolean => mark.startsWith(' ');
/** Long after the end of a simulation. */
const farFutureMs = Date.UTC(2030, 0, 1);

export interface Write {
  readonly key: string;
  readonly mark: string;
  /** It is one of a consumer group. */
  readonly isOfGroup: boolean;
  readonly sentMs: number;
  readonly acknowledgedMs: number;
}

export class Application {
  readonly side: Side;
  /** The acknowledged writes that the side must still have. */
  kept: Write[] = [];
  /** Keys that were written since a sync to this side last made them its own. */
  readonly touched = new Set<string>();
  /** Until a sync has written here, a deleted key is like one that never existed. */
  wasTarget = false;
  readonly #world: World;
  /** The two applications count in steps of two, so that their marks differ. */
  #writes: number;

  constructor(world: World, side: Side, firstMark: 0 | 1) {
    this.#world = world;
    this.side = side;
    this.#writes = firstMark;
  }

  /** Writes once to each key. */
  async write(keys: readonly string[], kinds: readonly Kind[] = usualKinds): Promise<void> {
    const world = this.#world;
    using client = new Client(this.side.nodes);
    for (const key of keys) {
      this.#writes += 2;
      const { commands, mark, replaces } = commandsFor(world.pick(kinds), key, this.#writes);
      const sentMs = world.scheduler.timeMs;
      const reply = await client.send(key, commands);
      const text = commands.map((words) => words.join(' ')).join(', ');
      world.log(`on ${this.side.name}: ${text}${reply instanceof Error ? ` (${reply.message})` : ''}`);
      if (reply instanceof Error || reply === 0) continue;
      this.touched.add(key);
      this.forget((old) => old.key === key && (old.mark === deleted || replaces(old.mark)));
      const times = { sentMs, acknowledgedMs: world.scheduler.timeMs };
      if (mark !== deleted || this.wasTarget)
        this.kept.push({ key, mark, isOfGroup: text.includes('XREADGROUP'), ...times });
    }
  }

  /** Returns the writes that are gone, and forgets them. */
  takeLost(contents: Contents): Write[] {
    const lost = this.kept.filter(({ key, mark }) =>
      mark === deleted ? contents.has(key) : !contents.get(key)?.includes(mark),
    );
    this.forget((write) => lost.includes(write));
    return lost;
  }

  handOver(prefix: string): void {
    this.forget(({ key }) => key.startsWith(prefix));
    for (const key of this.touched) if (key.startsWith(prefix)) this.touched.delete(key);
  }

  forget(isMeant: (write: Write) => boolean): void {
    this.kept = this.kept.filter((write) => !isMeant(write));
  }

  /** Forgets what a fault itself has taken. */
  async lookAfter({ harms }: Fault): Promise<void> {
    if (harms === 'expiries') this.forget(({ mark }) => isExpiry(mark));
    if (harms === 'keys') this.forget(({ mark }) => mark === deleted);
    if (harms === 'keys' || harms === 'last writes') this.takeLost(await keysOf(this.side));
  }
}

function commandsFor(
  kind: Kind,
  key: string,
  count: number,
): { commands: Words[]; mark: string; replaces: (mark: string) => boolean } {
  const type = key.split(':')[1] as string;
  const mark = `<${count}>`;
  // After a reshard, trib takes a difference of up to 5 s for the delay of MIGRATE.
  const atMs = farFutureMs + count * 10_000;
  if (kind === 'delete') return { commands: [['DEL', key]], mark: deleted, replaces: () => true };
  if (kind === 'expire')
    return { commands: [['PEXPIREAT', key, atMs]], mark: ` ${atMs} `, replaces: isExpiry };
  if (kind === 'change' && type === 'string')
    return { commands: [['SET', key, mark]], mark, replaces: () => true };
  const isConsumer = kind === 'change' && type === 'stream';
  const commands = isConsumer ? consume(key, mark) : [additions[type]?.(key, mark) ?? []];
  return { commands, mark, replaces: () => false };
}

/** A new group takes a job. Servers do not replicate a consumer that a read without results has created. */
function consume(key: string, group: string): Words[] {
  return [
    ['MULTI'],
    ['XGROUP', 'CREATE', key, group, 0, 'MKSTREAM'],
    ['XGROUP', 'CREATECONSUMER', key, group, 'worker'],
    ['XREADGROUP', 'GROUP', group, 'worker', 'COUNT', 1, 'STREAMS', key, '>'],
    ['EXEC'],
  ];
}
