/** For each pair of eviction policies: whether a move needs --allow-eviction, and what a missing key means. */
import { describe, expect, it } from 'vitest';
import type { NodeClient } from '../../src/client/node-client.ts';
import { canEvict, evictionsBetween, uncountedEvictions } from '../../src/cluster/settings/eviction.ts';
import { memoryOf } from '../../src/cluster/settings/memory.ts';
import { systemClock } from '../../src/core/clock.ts';
import { seededRandom } from '../../src/core/random.ts';
import { shownResult } from '../../src/events/shown-events.ts';
import { SpotCheck } from '../../src/guards/spot-check.ts';
import { verdictOn } from '../../src/losses/words/account.ts';
import { mayEvict, withCaches } from '../../src/preflight/caches.ts';
import type { Facts, Flow, Server } from '../../src/preflight/facts.ts';
import { mayFailImport, roomRule } from '../../src/preflight/room.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';
import { allPresent } from '../../src/survey/key-presence.ts';

const policies = { none: 'noeviction', volatile: 'volatile-lru', all: 'allkeys-lru', unknown: undefined };
type Policy = keyof typeof policies;

/** A server at its limit, which has evicted this many keys if its policy lets it. */
function infoOf(policy: Policy, evicted: number, expires: number | 'unknown' = 1000) {
  const name = policies[policy];
  const fields = {
    ...(name && { maxmemory_policy: name }),
    maxmemory: 1_000_000,
    used_memory: 1_000_000,
    evicted_keys: policy === 'none' ? 0 : evicted,
    db0: `keys=1000,expires=${expires}`,
  };
  return parseInfo(
    Object.entries(fields)
      .map((field) => field.join(':'))
      .join('\r\n'),
  );
}

function factsOf(
  from: Policy,
  to: Policy,
  expires: number | 'unknown',
  flow: Partial<Flow> = {},
  saved = {},
): Facts {
  const source = { id: 'a', name: 'A', info: infoOf(from, 5, expires) } as Server;
  const target = { id: 'b', name: 'B', info: infoOf(to, 5) } as Server;
  const step = { kind: 'move-slots' };
  const flows = [{ step, way: 'migrate', source, target, keys: 100, bytes: 100_000, ...flow } as Flow];
  const plan = { options: { engine: 'migrate' }, steps: [], ...saved } as unknown as Facts['plan'];
  const facts = { plan, flows, topology: { nodes: [] } } as unknown as Facts;
  return { ...facts, plan: withCaches(plan, facts) };
}

const refusalOf = (facts: Facts) =>
  roomRule
    .judge(facts)
    ?.map(shownResult)
    .find(({ outcome }) => outcome === 'refused')?.message;

/** No key of the sample arrives in an atomic migration, during which both servers evict if they can. */
function meaningOfMissing(from: Policy, to: Policy, hasExpiry: boolean): string {
  const evictionsOf = (policy: Policy) =>
    evictionsBetween(memoryOf(infoOf(policy, 0)), memoryOf(infoOf(policy, 500)));
  const spotCheck = new SpotCheck(() => ({}) as NodeClient, 100, systemClock, seededRandom(1));
  const expiresMs = hasExpiry ? 1e15 : Number.POSITIVE_INFINITY;
  const missing = Array.from({ length: 100 }, (_, index) => ({
    database: 0,
    key: Buffer.from(`${index}`),
    expiresMs,
  }));
  spotCheck.noteArrival({ ...allPresent([]), missing });
  spotCheck.evictedOnSource = evictionsOf(from);
  return spotCheck.lossBeside(evictionsOf(to)) === undefined ? 'evicted' : 'lost';
}

it.each<[Policy, Policy, string, string]>([
  // The source, the target, keys with an expiry, and keys without one.
  ['none', 'none', 'flag, lost', 'flag, lost'],
  ['none', 'volatile', 'no flag, evicted', 'no flag, lost'],
  ['none', 'all', 'no flag, evicted', 'flag, evicted'],
  ['none', 'unknown', 'flag, evicted', 'flag, evicted'],
  ['volatile', 'none', 'flag, evicted', 'flag, lost'],
  ['volatile', 'volatile', 'no flag, evicted', 'no flag, lost'],
  ['volatile', 'all', 'no flag, evicted', 'flag, evicted'],
  ['volatile', 'unknown', 'flag, evicted', 'flag, evicted'],
  ['all', 'none', 'flag, evicted', 'flag, evicted'],
  ['all', 'volatile', 'no flag, evicted', 'no flag, evicted'],
  ['all', 'all', 'no flag, evicted', 'no flag, evicted'],
  ['all', 'unknown', 'flag, evicted', 'flag, evicted'],
  ['unknown', 'none', 'flag, evicted', 'flag, evicted'],
  ['unknown', 'volatile', 'no flag, evicted', 'no flag, evicted'],
  ['unknown', 'all', 'no flag, evicted', 'no flag, evicted'],
  ['unknown', 'unknown', 'flag, evicted', 'flag, evicted'],
])('From %s to %s, keys with an expiry: %s; keys without: %s', (from, to, ...expected) => {
  const cells = [true, false].map((hasExpiry) => {
    const needsFlag = refusalOf(factsOf(from, to, hasExpiry ? 1000 : 900)) !== undefined;
    return `${needsFlag ? 'flag' : 'no flag'}, ${meaningOfMissing(from, to, hasExpiry)}`;
  });
  expect(cells).toEqual(expected);
});

describe('A target that can evict what its source cannot', () => {
  it('is refused with both policies', () => {
    expect(refusalOf(factsOf('volatile', 'all', 900))).toContain(
      'Under allkeys-lru it can evict keys without an expiry, which A keeps under volatile-lru (100 in all its slots).',
    );
  });

  it('is refused although the saved plan has it as a cache', () => {
    expect(refusalOf(factsOf('volatile', 'all', 900, {}, { cacheIds: ['a', 'b'] }))).toBeDefined();
  });

  it('stays a store in the plan, for a resume that finds only keys with an expiry left', () => {
    expect(factsOf('volatile', 'all', 900).plan.cacheIds).toEqual(['a']);
  });

  it.each<[string, Facts]>([
    ['with the flag', factsOf('volatile', 'all', 900, {}, { options: { allowEviction: true } })],
    ['if the expiries are unknown', factsOf('volatile', 'all', 'unknown')],
    ['if the source keeps its copy', factsOf('volatile', 'all', 900, { way: 'import' })],
  ])('is not refused %s', (_, facts) => {
    expect(refusalOf(facts)).toBeUndefined();
  });
});

it('A key whose expiry is unknown can be evicted under every policy but noeviction', () => {
  expect(Object.values(policies).map((policy) => canEvict(policy, undefined))).toEqual([
    false,
    true,
    true,
    true,
  ]);
});

it.each<[Policy, Policy, number]>([
  ['volatile', 'volatile', 0],
  ['none', 'volatile', 0],
  ['volatile', 'all', 7],
  ['all', 'volatile', 7],
  ['none', 'none', 7],
])(
  'Of 7 evictions between the policies %s and %s, %i can have hit keys without an expiry',
  (before, after, lasting) => {
    const [first, second] = [memoryOf(infoOf(before, 0)), { ...memoryOf(infoOf(after, 0)), evictedKeys: 7 }];
    expect(evictionsBetween(first, second)).toEqual({ any: 7, lasting });
  },
);

it('A server without a counter can have evicted all that its policy allows', () => {
  const kinds = (policy: Policy) =>
    Object.values(uncountedEvictions(memoryOf(infoOf(policy, 0)))).map(Boolean);
  expect((['none', 'volatile', 'all', 'unknown'] as const).map(kinds)).toEqual([
    [false, false],
    [true, false],
    [true, true],
    [true, true],
  ]);
});

it.each([
  ['atomic', 95, 5, 'maxmemory.'],
  ['atomic', 95, 0, 'maxmemory and evicts only keys with an expiry.'],
  ['atomic', 94, 5, 'maxmemory. The other keys have expired, were deleted by clients, or were sent twice.'],
  [
    'migrate',
    99,
    5,
    'maxmemory. The sent keys that were not found have expired, were deleted by clients, or were sent twice.',
  ],
] as const)(
  'The verdict of a move by %s with %i of 100 keys blames 5 evictions only for what they explain',
  (way, found, lasting, end) => {
    const verdict = verdictOn({ sent: 100, found }, { any: 5, lasting }, factsOf('all', 'all', 0, { way }));
    expect(verdict.split('which is at its ')[1]).toBe(end);
  },
);

it.each([
  ['redis_version:8.8.0', 2_000_000, true],
  ['redis_version:8.8.0', 100_000, false],
  ['redis_version:7.2.4\r\nvalkey_version:9.1.0', 2_000_000, true],
])(
  'A full cache with %j, which gets %i bytes at once, may run out of memory: %s',
  (version, bytes, expected) => {
    const info = new Map([...infoOf('all', 5), ...parseInfo(version)]);
    const target = { id: 'b', name: 'B', info } as unknown as Server;
    expect(mayFailImport(target, factsOf('all', 'all', 0, { target, bytes }).flows)).toBe(expected);
  },
);

describe('Which targets may evict without the flag', () => {
  /** A server like those of `infoOf` with allkeys-lru, except for these fields. */
  const serverWith = (id: string, fields: Record<string, string | number> = {}) => {
    const changed = Object.entries(fields).map(([name, value]) => [name, String(value)] as const);
    return { id, name: id, info: new Map([...infoOf('all', 5), ...changed]) } as unknown as Server;
  };
  const [roomy, fresh] = [{ used_memory: 1000 }, { used_memory: 1000, evicted_keys: 0 }];
  const sync = { way: 'sync', step: { kind: 'sync-keys' } } as Partial<Flow>;

  it.each<[string, Record<string, string | number>, Record<string, string | number>, Partial<Flow>, boolean]>(
    [
      ['an empty target of a full cache', {}, { ...fresh, maxmemory: 9e6 }, {}, true],
      ['one that gets no keys', {}, fresh, { keys: 0 }, false],
      [
        'one that gets them from a file',
        {},
        fresh,
        { step: { kind: 'restore-files' } } as Partial<Flow>,
        false,
      ],
      ['one that cannot evict', {}, { ...fresh, maxmemory_policy: 'noeviction' }, {}, false],
      ['one that is set up like a master that has evicted', roomy, fresh, {}, true],
      ['one with another limit than that master', roomy, { ...fresh, maxmemory: 9e6 }, {}, false],
      [
        'one with another policy than that master',
        roomy,
        { ...fresh, maxmemory_policy: 'allkeys-lfu' },
        {},
        false,
      ],
      ['one in a cluster that has never evicted', fresh, fresh, {}, false],
      ['the full target of a sync from a cache', {}, {}, sync, true],
      ['the full target of a sync from a source that has never evicted', fresh, {}, sync, false],
    ],
  )('%s', (_, ofSource, ofTarget, flow, expected) => {
    const ends = { source: serverWith('a', ofSource), target: serverWith('b', ofTarget) };
    expect(mayEvict(factsOf('all', 'all', 0, { ...ends, ...flow }), 'b')).toBe(expected);
  });

  it.each<[string, object, boolean]>([
    [
      'an import that keeps its source',
      { cacheIds: ['b'], steps: [{ kind: 'import-keys', copy: true }] },
      true,
    ],
    ['an import that empties it', { cacheIds: ['b'], steps: [{ kind: 'import-keys', copy: false }] }, false],
    [
      'the successor of a cache',
      { steps: [{ kind: 'take-over', node: { id: 'b' }, master: { id: 'a' } }] },
      true,
    ],
    [
      'the successor of a store',
      { steps: [{ kind: 'take-over', node: { id: 'b' }, master: { id: 'c' } }] },
      false,
    ],
    [
      'a bystander of that',
      { steps: [{ kind: 'take-over', node: { id: 'c' }, master: { id: 'a' } }] },
      false,
    ],
    [
      'a replica of a cache',
      { shards: [{ master: { id: 'a' }, replicas: [{ id: 'c' }, { id: 'b' }] }] },
      true,
    ],
    ['a node of another shard', { shards: [{ master: { id: 'a' }, replicas: [{ id: 'c' }] }] }, false],
  ])('by the saved plan, %s', (_, saved, expected) => {
    expect(mayEvict(factsOf('all', 'all', 0, {}, { cacheIds: ['a'], ...saved }), 'b')).toBe(expected);
  });

  it.each<[Flow['way'], number, boolean]>([
    ['atomic', 1, false],
    ['take-over', 0, false],
    ['migrate', 0, true],
    ['replicate', 1, true],
  ])('an allkeys-lru target of a volatile-lru source by %s with %i keys', (way, keys, expected) => {
    expect(mayEvict(factsOf('volatile', 'all', 900, { way, keys }), 'b')).toBe(expected);
  });
});
