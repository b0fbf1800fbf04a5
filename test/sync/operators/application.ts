/** The applications of one side. Each write leaves a unique mark in its key, by which it can be found again. */
import type { Random } from '../../../src/core/random.ts';
import { Client, type Words } from '../client.ts';
import { pick } from '../faults.ts';
import { type Contents, type Fault, keysOf, type Side } from './side.ts';

const additions: Readonly<Record<string, (key: string, mark: string) => Words>> = {
  string: (key, mark) => ['APPEND', key, mark],
  list: (key, mark) => ['RPUSH', key, mark],
  hash: (key, mark) => ['HSET', key, mark, 1],
  set: (key, mark) => ['SADD', key, mark],
  zset: (key, mark) => ['ZADD', key, 1, mark],
};

export const allKeys = ['a', 'b'].flatMap((prefix) =>
  ['string', ...Object.keys(additions)].flatMap((type, at) =>
    [0, 1].map((copy) => `${prefix}:${type}:${2 * at + copy}`),
  ),
);

/** The mark of a deletion. */
export const deleted = 'deleted';
const isExpiry = (mark: string): boolean => mark.startsWith(' ');
const inTenDaysMs = Date.now() + 10 * 86_400_000;
let writes = 0;

export interface Write {
  readonly key: string;
  readonly mark: string;
}

export class Application {
  readonly side: Side;
  /** The acknowledged writes that the side must still have. */
  kept: Write[] = [];
  /** Keys that were written since a sync to this side last made them its own. */
  readonly touched = new Set<string>();
  /** What else has happened since then. */
  readonly events = new Set<string>();
  /** Until a sync has written here, a deleted key is like one that never existed. */
  wasTarget = false;

  constructor(side: Side) {
    this.side = side;
  }

  /** Writes once to each key, and returns what it did. */
  async write(keys: readonly string[], random: Random, onlyAdds = false): Promise<string> {
    using client = new Client(this.side.nodes);
    const done: string[] = [];
    for (const key of keys) {
      const kind = onlyAdds ? 'add' : pick(['add', 'add', 'overwrite', 'delete', 'expire'] as const, random);
      const { words, mark, replaces } = commandFor(kind, key);
      const reply = await client.send(key, [words]);
      done.push(words.join(' ') + (reply instanceof Error ? ` (${reply.message.split(' ')[0]})` : ''));
      if (reply instanceof Error || reply === 0) continue;
      this.touched.add(key);
      this.kept = this.kept.filter((old) => old.key !== key || !(old.mark === deleted || replaces(old.mark)));
      if (mark !== deleted || this.wasTarget) this.kept.push({ key, mark });
    }
    return done.join(', ');
  }

  /** Returns the writes that are gone, and forgets them. */
  takeLost(contents: Contents): Write[] {
    const lost = this.kept.filter(({ key, mark }) =>
      mark === deleted ? contents.has(key) : !contents.get(key)?.includes(mark),
    );
    this.forget((write) => lost.includes(write));
    return lost;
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

function commandFor(
  kind: 'add' | 'overwrite' | 'delete' | 'expire',
  key: string,
): { words: Words; mark: string; replaces: (mark: string) => boolean } {
  const type = key.split(':')[1] as string;
  const mark = `<${++writes}>`;
  // After a reshard, trib takes a difference of up to 5 s for the delay of MIGRATE.
  const atMs = inTenDaysMs + writes * 10_000;
  if (kind === 'delete') return { words: ['DEL', key], mark: deleted, replaces: () => true };
  if (kind === 'expire') return { words: ['PEXPIREAT', key, atMs], mark: ` ${atMs} `, replaces: isExpiry };
  if (kind === 'overwrite' && type === 'string')
    return { words: ['SET', key, mark], mark, replaces: () => true };
  return { words: additions[type]?.(key, mark) ?? [], mark, replaces: () => false };
}
