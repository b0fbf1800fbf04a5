/** Defines seven kinds of data that applications keep, and how they use it. workload-client.ts runs them. */
import type { Random } from '../../../src/core/random.ts';

export type Word = string | number | Buffer;
export type Command = readonly Word[];

/** Each function returns commands for the slot of a hash tag. `tag` includes the braces. */
export interface Workload {
  readonly name: string;
  /** A command that some servers lack. */
  readonly needs?: string;
  /** True if its masters are full, so that any key with an expiry can be evicted. */
  readonly evicts?: boolean;
  /** Writes keys that nothing changes afterwards. */
  lasting(tag: string, random: Random): Command[];
  /** Changes these keys to a state that the atomic migration of real servers does not keep. */
  fragile?(tag: string): Command[];
  /** Writes keys that expire after a millisecond, or whose fields all do. */
  expiring(tag: string): Command[];
  /** The next requests of the application. */
  step(tag: string, random: Random): Command[];
}

const HOUR_MS = 3_600_000;

function times<Item>(count: number, make: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

function oneOf<Item>(random: Random, ...items: Item[]): Item {
  return items[random.below(items.length)] as Item;
}

/** Longer than any test. */
const longMs = (random: Random): number => HOUR_MS + random.below(HOUR_MS);
/** Ends while a command of trib runs. */
const shortMs = (random: Random): number => 1 + random.below(400);

export const sessions: Workload = {
  name: 'sessions',
  lasting: (tag, random) =>
    times(8, (index) => ['SET', `login:${index}${tag}`, random.hex(200), 'PX', longMs(random)]),
  expiring: (tag) => times(2, (index) => ['SET', `login:ended:${index}${tag}`, 'user', 'PX', 1]),
  step(tag, random) {
    const key = `login:guest:${random.below(10)}${tag}`;
    return [
      oneOf<Command>(
        random,
        ['SET', key, random.hex(200), 'PX', shortMs(random)],
        ['SET', key, random.hex(200), 'PX', longMs(random)],
        ['PEXPIRE', key, shortMs(random)],
        ['GET', key],
      ),
    ];
  },
};

const page = (key: string, random: Random): Command => [
  'SET',
  key,
  random.hex(20).repeat(oneOf(random, 10, 200, 800)),
  'PX',
  longMs(random),
];

export const cache: Workload = {
  name: 'a full cache',
  evicts: true,
  lasting: (tag, random) => times(4, (index) => page(`html:${index}${tag}`, random)),
  expiring: (tag) => [['SET', `html:stale${tag}`, 'page', 'PX', 1]],
  step: (tag, random) => [page(`html:${random.hex(12)}${tag}`, random)],
};

/** Its policy is volatile-lru, so its records must stay while its pages are evicted. */
export const store: Workload = {
  ...cache,
  name: 'records among cached pages',
  lasting: (tag, random) => [
    ...times(20, (index) => ['SET', `account:${index}${tag}`, random.hex(40)]),
    ...times(10, (index) => ['HSET', `profile:${index}${tag}`, 'name', random.hex(10)]),
    ...cache.lasting(tag, random),
  ],
};

const countRequest = `
  redis.call('SET', KEYS[1], 0, 'PX', ARGV[1], 'NX')
  return redis.call('INCR', KEYS[1])`;

const rateLimits: Workload = {
  name: 'rate limits',
  needs: 'EVAL',
  lasting: (tag, random) => [['SET', `quota${tag}`, random.below(1000), 'PX', longMs(random)]],
  expiring: (tag) => times(4, (index) => ['SET', `window:ended:${index}${tag}`, 1, 'PX', 1]),
  step: (tag, random) => [
    ['EVAL', countRequest, 1, `window:${random.below(10)}${tag}`, shortMs(random)],
    ['SET', `lock:${random.below(3)}${tag}`, random.hex(8), 'PX', shortMs(random), 'NX'],
  ],
};

const queues: Workload = {
  name: 'queues',
  lasting(tag) {
    const key = `orders${tag}`;
    return [
      ...times(12, (index) => ['XADD', key, `${index + 1}-0`, 'order', index]),
      ['XGROUP', 'CREATE', key, 'packers', 0],
      ['XREADGROUP', 'GROUP', 'packers', 'one', 'COUNT', 5, 'STREAMS', key, '>'],
      ['RPUSH', `failed${tag}`, 'a', 'b', 'c'],
    ];
  },
  // The entry stays pending.
  fragile: (tag) => [['XDEL', `orders${tag}`, '2-0']],
  expiring: (tag) => [
    ['RPUSH', `results${tag}`, 'done'],
    ['PEXPIRE', `results${tag}`, 1],
  ],
  step(tag, random) {
    const list = `tasks:${random.below(3)}${tag}`;
    return [
      oneOf<Command>(
        random,
        ['XADD', `feed${tag}`, 'MAXLEN', 5, '*', 'event', random.hex(8)],
        ['LPUSH', list, random.hex(8)],
        ['RPOP', list],
        ['RPOP', list],
      ),
    ];
  },
};

const hashFields: Workload = {
  name: 'expiring hash fields',
  needs: 'HPEXPIRE',
  lasting: (tag, random) =>
    times(4, (index) => [
      ['HSET', `sensor:${index}${tag}`, 'model', index, 'reading', random.below(100)],
      ['HPEXPIRE', `sensor:${index}${tag}`, longMs(random), 'FIELDS', 1, 'reading'],
    ]).flat(),
  expiring: (tag) => [
    ['HSET', `sensor:silent${tag}`, 'reading', 1],
    ['HPEXPIRE', `sensor:silent${tag}`, 1, 'FIELDS', 1, 'reading'],
  ],
  step(tag, random) {
    const [key, field] = [`sensor:live:${random.below(5)}${tag}`, oneOf(random, 'heat', 'load')];
    if (random.below(3) === 0) return [['HGETALL', key]];
    return [
      ['HSET', key, field, random.below(100)],
      ['HPEXPIRE', key, shortMs(random), 'FIELDS', 1, field],
    ];
  },
};

/** Not valid UTF-8, and with the bytes that end a line and a C string. */
const binaryName = (tag: string, name: string): Buffer => Buffer.from(`\xfe\r\n\0${name}${tag}`, 'latin1');

const tenants: Workload = {
  name: 'tenants with binary names',
  lasting: (tag, random) => [
    ...times(oneOf(random, 1, 3, 10, 150), (index) => ['SET', binaryName(tag, `row ${index}`), index]),
    ['SET', binaryName(tag, 'long'.repeat(500)), 'value'],
  ],
  expiring: (tag) => [['SET', binaryName(tag, 'trial'), 1, 'PX', 1]],
  step(tag, random) {
    const keys = times(3, () => binaryName(tag, `draft ${random.below(6)}`));
    const writes = keys.map((key) => ['SET', key, random.hex(8)]);
    return oneOf<Command[]>(random, writes, [['MGET', ...keys]], [['UNLINK', ...keys]]);
  },
};

export const workloads: readonly Workload[] = [
  sessions,
  cache,
  rateLimits,
  queues,
  hashFields,
  tenants,
  store,
];
