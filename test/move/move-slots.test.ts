import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ClientPool } from '../../src/client/pool.ts';
import { systemClock } from '../../src/core/clock.ts';
import { TribError } from '../../src/core/errors.ts';
import { seededRandom } from '../../src/core/random.ts';
import type { TribEvent } from '../../src/events/events.ts';
import type { MoveContext } from '../../src/move/context.ts';
import { moveSlots } from '../../src/move/run.ts';
import { defaultMoveOptions, type MoveOptions, type MoveSlots } from '../../src/plan/plan.ts';
import { rangesOf } from '../../src/protocol/slots/slot-set.ts';
import { Pace } from '../../src/throttle/pace.ts';
import { FakeCluster, type FakeNode, noFaults } from '../helpers/fakes/fake-cluster.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

let pool: ClientPool | undefined;

let fake: FakeCluster;
let source: FakeNode;
let target: FakeNode;
let other: FakeNode;

async function startFake(seed: number): Promise<void> {
  fake = new FakeCluster(3, seededRandom(seed));
  await fake.start();
  [source, target, other] = fake.nodes as [FakeNode, FakeNode, FakeNode];
}

beforeEach(() => startFake(1));
afterEach(() => fake.stop());

function stepOf(slots: readonly number[]): MoveSlots {
  const ref = ({ id, port }: FakeNode) => ({
    id,
    address: { host: '127.0.0.1', port },
    busPort: port + 10000,
  });
  return { kind: 'move-slots', source: ref(source), target: ref(target), slots: rangesOf(slots) };
}

function running(options: Partial<MoveOptions> = {}, signal = new AbortController().signal) {
  const events: TribEvent[] = [];
  pool?.close();
  pool = testPool({ retryTimeoutMs: 3000 });
  const context: MoveContext = stepContext(pool, {
    emit: (event) => events.push(event),
    signal,
    moveOptions: { ...defaultMoveOptions, timeoutMs: 1000, ...options },
    joinTimeoutMs: 300,
  });
  return { events, context };
}

const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, i) => first + i);

function expectAllMoved(slots: readonly number[]): void {
  fake.gossip();
  for (const slot of slots) for (const { table } of fake.nodes) expect(table.get(slot)).toBe(target.id);
  for (const { migrating, importing } of fake.nodes) expect([migrating.size, importing.size]).toEqual([0, 0]);
  expect(fake.missing()).toEqual([]);
}

describe('moveSlots', () => {
  it('moves empty and full slots, and reports each', async () => {
    for (const slot of range(0, 99)) fake.assign(slot, source, slot % 3 === 0 ? 25 : 0);
    const { context, events } = running({ pipeline: 10 });
    expect(await moveSlots(stepOf(range(0, 99)), context)).toBe('done');
    expectAllMoved(range(0, 99));
    const moved = events.filter((event) => event.type === 'slot-moved');
    expect(moved.map(({ slot }) => slot).sort((a, b) => a - b)).toEqual(range(0, 99));
    expect(moved.reduce((sum, { keys }) => sum + keys, 0)).toBe(34 * 25);
  });

  it('opens, drains and closes slots in the only safe order', async () => {
    fake.assign(7, source, 3);
    await moveSlots(stepOf([7]), running().context);
    const [s, t] = [0, 1];
    expect(fake.log).toEqual([`${t} 7 IMPORTING`, `${s} 7 MIGRATING`, `${t} 7 NODE`, `${s} 7 NODE`]);
  });

  it('notifies other masters only of what gossip does not deliver', async () => {
    for (const slot of range(0, 5)) fake.assign(slot, source, 1);
    await moveSlots(stepOf(range(0, 2)), running().context);
    expect(fake.log.filter((line) => line.startsWith('2 '))).toEqual([]);
    fake.broadcasts = false;
    await moveSlots(stepOf(range(3, 5)), running().context);
    expect(range(0, 5).map((slot) => other.table.get(slot))).toEqual(Array(6).fill(target.id));
    expect(fake.log.filter((line) => line.startsWith('2 '))).not.toEqual([]);
  });

  it('lets the source learn of the last slot from gossip before it sends SETSLOT', async () => {
    for (const slot of range(0, 9)) fake.assign(slot, source, slot);
    let learned: boolean | undefined;
    fake.onRequest = (node, words) => {
      // Slot 0 has the fewest keys.
      if (node === source && words[2] === '0' && words[3] === 'NODE')
        learned = source.table.get(0) === target.id;
    };
    await moveSlots(stepOf(range(0, 9)), running().context);
    expect(learned).toBe(true);
    expect(fake.log.at(-1)).toBe('0 0 NODE');
  });

  it.each([0, 3])('retakes a slot that a late packet took back from the target (%i keys)', async (keys) => {
    for (const slot of range(0, 5)) fake.assign(slot, source, keys);
    fake.onRequest = (node, words) => {
      if (node !== source || words[2] !== '3' || words[3] !== 'NODE' || target.table.get(3) !== target.id)
        return;
      target.table.set(3, source.id);
      target.keysIn(3).clear();
    };
    const { context } = running();
    await moveSlots(stepOf(range(0, 5)), context);
    expect(context.journal.lossReports).toMatchObject(
      keys === 0 ? [] : [{ keys, slots: [{ first: 3, last: 3 }] }],
    );
    fake.gossip();
    for (const { table } of fake.nodes) expect(table.get(3)).toBe(target.id);
  });

  it('raises the epoch of the target before it takes a slot without importing it', async () => {
    for (const slot of range(0, 9)) fake.assign(slot, source, 0);
    source.epoch = 9;
    let epochAtSilentTake = 0;
    fake.onRequest = (node, words) => {
      if (node === target && words[3] === 'STABLE' && epochAtSilentTake === 0)
        epochAtSilentTake = target.epoch;
    };
    await moveSlots(stepOf(range(0, 9)), running().context);
    expect(epochAtSilentTake).toBe(10);
    expectAllMoved(range(0, 9));
  });

  it('moves a key that was written between the count and MIGRATING', async () => {
    for (const slot of range(0, 9)) fake.assign(slot, source, 0);
    fake.onRequest = (node, words) => {
      if (node === source && words[3] === 'MIGRATING' && words[2] === '4' && !source.migrating.has(4))
        fake.write(4);
    };
    expect(await moveSlots(stepOf(range(0, 9)), running().context)).toBe('done');
    expect(fake.written.size).toBe(1);
    expectAllMoved(range(0, 9));
  });

  it('moves a key that the source received after the target took the slot', async () => {
    fake.assign(4, source, 0);
    fake.broadcasts = false;
    fake.onRequest = (node, words) => {
      // Like a script with an undeclared key.
      if (node === source && words[3] === 'NODE' && fake.written.size === 0) {
        source.keysIn(4).set('k:4:late', 'v');
        fake.written.set('k:4:late', { slot: 4, value: 'v' });
      }
    };
    await moveSlots(stepOf([4]), running().context);
    expectAllMoved([4]);
  });

  it.each(['source', 'target'] as const)('does not close a slot after a failover of the %s', async (end) => {
    fake.assign(4, source, 2);
    fake.onRequest = (_, words) => {
      if (words[0] === 'MIGRATE') (end === 'source' ? source : target).role = 'slave';
    };
    const moving = moveSlots(stepOf([4]), running().context);
    await expect(moving).rejects.toMatchObject({ code: 'unsafe' });
    expect(source.table.get(4)).toBe(source.id);
    expect(fake.log.some((line) => line.endsWith('NODE'))).toBe(false);
  });

  it('does not close a slot that a failover closed on the source', async () => {
    fake.assign(4, source, 2);
    fake.onRequest = (_, words) => {
      if (words[1] === 'COUNTKEYSINSLOT' && source.migrating.has(4)) source.migrating.clear();
    };
    const error: unknown = await moveSlots(stepOf([4]), running().context).catch((reason) => reason);
    expect(error).toBeInstanceOf(TribError);
    expect(String(error)).toContain('slot 4 is no longer migrating');
    expect(source.table.get(4)).toBe(source.id);
  });

  it('accepts that a source without slots becomes a replica', async () => {
    fake.assign(4, source, 2);
    fake.onRequest = (node, words) => {
      if (node === source && words[3] === 'NODE') source.role = 'slave';
    };
    expect(await moveSlots(stepOf([4]), running().context)).toBe('done');
    expect(target.table.get(4)).toBe(target.id);
    expect(fake.missing()).toEqual([]);
  });

  it('accepts that a source without slots is loading data as a replica', async () => {
    fake.assign(4, source, 2);
    fake.instead = (node, words) =>
      node === source && words[3] === 'NODE'
        ? '-LOADING Redis is loading the dataset in memory\r\n'
        : undefined;
    expect(await moveSlots(stepOf([4]), running().context)).toBe('done');
    expect(target.table.get(4)).toBe(target.id);
    expect(fake.missing()).toEqual([]);
  });

  // Since Valkey 8, SETSLOT is replicated first.
  it('retries a SETSLOT that no replica acknowledged in time', async () => {
    for (const slot of range(0, 9)) fake.assign(slot, source, slot % 2);
    fake.serverInfo = 'valkey_version:8.0.1';
    const refused = new Set<string>();
    fake.instead = (node, words) => {
      const line = `${fake.nodes.indexOf(node)} ${words.slice(2).join(' ')}`;
      if (words[1] !== 'SETSLOT' || refused.has(line)) return undefined;
      refused.add(line);
      return '-NOREPLICAS Not enough good replicas to write.\r\n';
    };
    expect(await moveSlots(stepOf(range(0, 9)), running().context)).toBe('done');
    expect(refused.size).toBeGreaterThan(20);
    // In a transaction, a SETSLOT that waits for replicas would crash the server.
    expect(fake.log.some((line) => line.endsWith('STABLE'))).toBe(false);
    expect(fake.transactions).toBe(0);
    fake.instead = () => undefined;
    expectAllMoved(range(0, 9));
  });

  it('refuses to start if a master does not know an end', async () => {
    fake.assign(4, source, 2);
    other.role = 'master';
    const alone = `${other.id} 127.0.0.1:${other.port}@1 myself,master - 0 0 1 connected`;
    fake.instead = (node, words) => (node === other && words[1] === 'NODES' ? `+${alone}\r\n` : undefined);
    const moving = moveSlots(stepOf([4]), running().context);
    await expect(moving).rejects.toMatchObject({ code: 'unsafe' });
    expect(fake.log).toEqual([]);
  });

  it('stops at differing keys, lists them, and overwrites them with replace', async () => {
    for (const slot of range(0, 4)) fake.assign(slot, source, 3);
    target.keysIn(2).set('k:2:1', 'something else');
    target.keysIn(3).set('k:3:1', 'v1');
    const step = stepOf(range(0, 4));
    const error: unknown = await moveSlots(step, running().context).catch((reason) => reason);
    expect(error).toMatchObject({ code: 'unsafe' });
    expect(String(error)).toContain('k:2:1 (slot 2)');
    expect(String(error)).not.toContain('k:3:1');
    // The other slots were moved; the one with the difference is open on both ends, with both copies.
    expect([0, 1, 3, 4].map((slot) => target.table.get(slot))).toEqual(Array(4).fill(target.id));
    expect(source.keysIn(2).get('k:2:1')).toBe('v1');
    expect(target.keysIn(2).get('k:2:1')).toBe('something else');
    expect(source.migrating.has(2)).toBe(true);

    expect(await moveSlots(step, running({ replace: true }).context)).toBe('done');
    expectAllMoved(range(0, 4));
  });

  it('stops at a key that would block its master for too long, and moves the rest', async () => {
    for (const slot of range(0, 4)) fake.assign(slot, source, 3);
    // The node timeout is 1 s; half of it corresponds to 16 MB.
    fake.dataBytes = 1e9;
    fake.sizeOf = (key) => (key === 'k:2:1' ? 17e6 : 15e6);
    const step = stepOf(range(0, 4));
    const migrated: number[] = [];
    fake.onRequest = (_, words) => {
      if (words[0] === 'MIGRATE') migrated.push(words.length - words.indexOf('KEYS') - 1);
    };
    const error: unknown = await moveSlots(step, running().context).catch((reason) => reason);
    expect(error).toMatchObject({ code: 'unsafe', hint: expect.stringContaining('Slots 2 stay open') });
    expect(String(error)).toContain('k:2:1 (slot 2)');
    expect([0, 1, 3, 4].map((slot) => target.table.get(slot))).toEqual(Array(4).fill(target.id));
    // Large keys are sent one by one.
    expect(Math.max(...migrated)).toBe(1);
    expect([...source.keysIn(2).keys(), ...target.keysIn(2).keys()].sort()).toEqual([
      'k:2:0',
      'k:2:1',
      'k:2:2',
    ]);
    fake.sizeOf = () => 100;
    expect(await moveSlots(step, running().context)).toBe('done');
    expectAllMoved(range(0, 4));
  });

  it.each([
    ['keeps back a key that has become too large', 17e6, ['k:0:1']],
    ['gives a key that has grown a longer timeout', 15e6, []],
    ['sends a key that has hardly grown', 300, []],
  ])('%s while it waited for the rate limit', async (_, grownBytes, staying) => {
    fake.assign(0, source, 3);
    fake.dataBytes = 1e9;
    let asked = 0;
    fake.sizeOf = (key) => (key === 'k:0:1' && asked++ > 0 ? grownBytes : 100);
    const timeouts: number[] = [];
    fake.onRequest = (_, words) => {
      if (words[0] === 'MIGRATE' && words.includes('k:0:1')) timeouts.push(Number(words[5]));
    };
    const { context, events } = running({ timeoutMs: defaultMoveOptions.timeoutMs });
    const moving = moveSlots(stepOf([0]), { ...context, pace: new Pace(0.2, systemClock) });
    if (staying.length > 0) await expect(moving).rejects.toThrow('k:0:1 (slot 0)');
    else expect(await moving).toBe('done');
    expect([...source.keysIn(0).keys()]).toEqual(staying);
    expect(timeouts.map((ms) => ms > 1000)).toEqual(staying.length > 0 ? [] : [grownBytes > 1e6]);
    expect(events.filter(({ type }) => type === 'retrying')).toEqual([]);
    // The account would otherwise ask whether a replica has a key that has never left.
    const unconfirmed = context.guards.all.flatMap(({ inFlight }) => inFlight.batches);
    expect(unconfirmed.flatMap(({ keys = [] }) => keys.map(String))).not.toContain('k:0:1');
  });

  it('sends small slots together up to a large key, and lists none of the others again', async () => {
    for (const slot of range(0, 59)) fake.assign(slot, source, 3);
    fake.sizeOf = (key) => (key === 'k:20:1' ? 15e6 : 100);
    const requests: string[][] = [];
    fake.onRequest = (_, words) => void requests.push([...words]);
    const { context } = running({ timeoutMs: 60_000, isTimeoutFixed: true, maxPauseMs: 100 });
    await moveSlots(stepOf(range(0, 59)), context);
    expectAllMoved(range(0, 59));
    const batches = requests.filter(([name, host]) => name === 'MIGRATE' && host !== '');
    expect(batches.find((words) => words.includes('k:20:1'))?.slice(-2)).toEqual(['KEYS', 'k:20:1']);
    expect(batches).toHaveLength(62);
    // A slot that moves on its own is listed before its MIGRATE, and not only when it opens and afterwards.
    const lists = requests.filter((words) => words[1] === 'GETKEYSINSLOT' && words[2] !== '20');
    expect(lists).toHaveLength(2 * 59);
  });

  describe('keys too large for the pause', () => {
    let migrated: string[][];
    // Slot 2 has two of them among small ones; a pause of 5 ms corresponds to 160 kB.
    beforeEach(() => {
      for (const slot of range(0, 4)) fake.assign(slot, source, 4);
      fake.dataBytes = 1e6;
      fake.sizeOf = (key) => (key === 'k:2:1' || key === 'k:2:3' ? 400_000 : 200);
      migrated = [];
      fake.onRequest = (_, words) => {
        if (words[0] === 'MIGRATE') migrated.push([...words.slice(words.indexOf('KEYS') + 1)]);
      };
    });

    it('are sent alone', async () => {
      expect(await moveSlots(stepOf(range(0, 4)), running().context)).toBe('done');
      expectAllMoved(range(0, 4));
      expect(migrated.filter((keys) => keys.includes('k:2:1'))).toEqual([['k:2:1']]);
      expect(migrated.filter((keys) => keys.includes('k:2:3'))).toEqual([['k:2:3']]);
    });

    it('are skipped, with their slot open and everything else moved', async () => {
      const step = stepOf(range(0, 4));
      const error: unknown = await moveSlots(step, running({ bigKeys: 'skip' }).context).catch((e) => e);
      expect(error).toMatchObject({
        code: 'unsafe',
        hint: expect.stringContaining('Slots 2 stay open, and both masters keep their keys. Move'),
      });
      expect(String(error)).toContain('- k:2:1 (slot 2)');
      expect(String(error)).toContain('- k:2:3 (slot 2)');
      expect([...source.keysIn(2).keys()]).toEqual(['k:2:1', 'k:2:3']);
      expect([...target.keysIn(2).keys()]).toEqual(['k:2:0', 'k:2:2']);
      expect([0, 1, 3, 4].map((slot) => target.table.get(slot))).toEqual(Array(4).fill(target.id));
      expect(fake.missing()).toEqual([]);
      expect(await moveSlots(step, running({ maxPauseMs: 20 }).context)).toBe('done');
      expectAllMoved(range(0, 4));
    });

    it('end the move only after the other keys of their slot are confirmed', async () => {
      const { context } = running({ bigKeys: 'skip' });
      await expect(moveSlots(stepOf([2]), context)).rejects.toThrow('k:2:1');
      expect(target.keysIn(2).size).toBe(2);
      expect(context.guards.all.flatMap(({ inFlight }) => inFlight.batches)).toEqual([]);
    });

    it('are refused before anything is moved', async () => {
      const step = stepOf(range(0, 4));
      const error: unknown = await moveSlots(step, running({ bigKeys: 'refuse' }).context).catch((e) => e);
      expect(error).toMatchObject({ code: 'unsafe', hint: expect.stringContaining('None of its slots') });
      expect(String(error)).toContain('- k:2:1 (slot 2)');
      expect([fake.log, migrated]).toEqual([[], []]);
    });

    it('are not searched for if a sample of keys accounts for the data', async () => {
      fake.sizeOf = () => 200;
      fake.dataBytes = 200_000;
      fake.keyCount = 1000;
      const asked: string[] = [];
      fake.onRequest = (_, words) => void (words[0] === 'MEMORY' && asked.push(words[2] ?? ''));
      expect(await moveSlots(stepOf(range(0, 4)), running().context)).toBe('done');
      // A search would ask for the keys of the sample again.
      expect(asked.length).toBeGreaterThan(0);
      expect(asked).toEqual([...new Set(asked)]);
    });
  });

  it.each([
    [60_000, [15_000, 20_000, 30_000, 60_000]],
    [29_000, [29_000]],
  ])('shares a timeout of %i ms among the MIGRATE commands of one request', async (timeoutMs, allowed) => {
    for (const slot of range(0, 59)) fake.assign(slot, source, 3);
    const timeouts = new Set<number>();
    fake.onRequest = (_, words) => void (words[0] === 'MIGRATE' && timeouts.add(Number(words[5])));
    const { context } = running({ timeoutMs, isTimeoutFixed: true, maxPauseMs: 60_000 });
    await moveSlots(stepOf(range(0, 59)), context);
    expectAllMoved(range(0, 59));
    expect(allowed).toEqual(expect.arrayContaining([...timeouts]));
    expect(timeouts).toContain(allowed[0]);
  });

  it('counts the keys of small slots that the target has already, and leaves those that differ', async () => {
    for (const slot of range(0, 39)) fake.assign(slot, source, 3);
    for (const slot of [20, 21]) target.importing.set(slot, source.id);
    target.keysIn(20).set('k:20:0', 'v0');
    target.keysIn(21).set('k:21:0', 'another');
    const { context, events } = running({ timeoutMs: 60_000, maxPauseMs: 60_000 });
    await expect(moveSlots(stepOf(range(0, 39)), context)).rejects.toThrow('k:21:0');
    expect(events.reduce((sum, event) => sum + (event.type === 'keys-moved' ? event.keys : 0), 0)).toBe(119);
    expect([[...source.migrating.keys()], [...source.keysIn(21).keys()]]).toEqual([[21], ['k:21:0']]);
  });

  it('ends at an interruption during a pause', async () => {
    for (const slot of range(0, 9)) fake.assign(slot, source, 3);
    const [pace, controller] = [new Pace(undefined, systemClock), new AbortController()];
    fake.onRequest = (_, [name]) => {
      if (name !== 'MIGRATE') return;
      pace.change({ paused: true });
      controller.abort();
    };
    await moveSlots(stepOf(range(0, 9)), { ...running().context, pace, signal: controller.signal });
    expect(source.migrating.size).toBe(0);
  });

  it('respects the limit of keys per second', async () => {
    for (const slot of range(0, 9)) fake.assign(slot, source, 10);
    const { context } = running({ keysPerSecond: 200 });
    const startMs = performance.now();
    const pace = new Pace(200, systemClock);
    expect(await moveSlots(stepOf(range(0, 9)), { ...context, pace })).toBe('done');
    // The first portion is sent at once.
    expect(performance.now() - startMs).toBeGreaterThan(((100 - pace.keysPerRequest) * 1000) / 200);
    expectAllMoved(range(0, 9));
  });

  it('continues from every state in which a move can be interrupted', async () => {
    for (const slot of range(0, 5)) fake.assign(slot, source, 2);
    target.importing.set(0, source.id);
    target.importing.set(1, source.id);
    source.migrating.set(1, target.id);
    // Half of the keys have moved.
    source.migrating.set(2, target.id);
    target.importing.set(2, source.id);
    target.keysIn(2).set('k:2:0', 'v0');
    source.keysIn(2).delete('k:2:0');
    // The target owns the slot, but no other node knows.
    source.migrating.set(3, target.id);
    target.table.set(3, target.id);
    for (const key of source.keysIn(3).keys()) target.keysIn(3).set(key, source.keysIn(3).get(key) ?? '');
    source.keysIn(3).clear();
    target.epoch = 20;
    // The target has lost the importing state.
    source.migrating.set(4, target.id);
    expect(await moveSlots(stepOf(range(0, 5)), running().context)).toBe('done');
    expectAllMoved(range(0, 5));
    expect(await moveSlots(stepOf(range(0, 5)), running().context)).toBe('already');
  });

  it('finishes open slots after an interruption, and returns the rest', async () => {
    for (const slot of range(0, 199)) fake.assign(slot, source, 4);
    const controller = new AbortController();
    let migrated = 0;
    fake.onRequest = (_, words) => {
      if (words[0] === 'MIGRATE' && ++migrated === 20) controller.abort();
    };
    const left = await moveSlots(stepOf(range(0, 199)), running({}, controller.signal).context);
    if (typeof left === 'string') throw new Error('nothing was left');
    for (const { migrating, importing } of fake.nodes)
      expect([migrating.size, importing.size]).toEqual([0, 0]);
    const moved = [...target.table].filter(([, id]) => id === target.id).length;
    expect(moved).toBeGreaterThan(0);
    expect(left.slots.reduce((sum, { first, last }) => sum + last - first + 1, 0)).toBe(200 - moved);
    expect(moved).toBeLessThan(200);
    expect(fake.missing()).toEqual([]);
  });

  // Without replace, a copy left by an interrupted MIGRATE stops its slot if a client has changed it since.
  it.each([true, false])(
    'loses no key, whatever fails and whichever client writes (replace: %s)',
    async (replace) => {
      const seed = Number(process.env['TRIB_TEST_SEED'] ?? 26_121);
      console.info(`seed ${seed} (TRIB_TEST_SEED repeats it)`);
      for (let round = 0; round < 6; round++) {
        await fake.stop();
        await startFake(seed + round);
        const slots = range(0, 39);
        for (const slot of slots) {
          fake.assign(slot, source, fake.random.below(3) === 0 ? 0 : fake.random.below(30));
        }
        fake.faults = { breakBefore: 8, breakAfter: 8, migrateCut: 60, migrateRefused: 40, write: 60 };
        const outcome = await moveUntilDone(stepOf(slots), {
          replace,
          // Either several batches for a slot, or several slots in a batch.
          ...(round % 2 === 0 ? { pipeline: 7 } : { timeoutMs: 60_000, maxPauseMs: 1000 }),
        });
        fake.faults = noFaults;
        try {
          if (outcome === 'conflict') expect(fake.missing()).toEqual([]);
          else expectAllMoved(slots);
        } catch (error) {
          throw new Error(`with seed ${seed + round}`, { cause: error });
        }
      }
    },
  );
});

/** Retries like an operator; no more failures towards the end. */
async function moveUntilDone(step: MoveSlots, options: Partial<MoveOptions>): Promise<'done' | 'conflict'> {
  for (let attempt = 0; ; attempt++) {
    if (attempt === 6) fake.faults = { ...noFaults, write: fake.faults.write };
    const { context } = running(options);
    try {
      const result = await moveSlots(step, context);
      if (result === 'done' || result === 'already') return 'done';
    } catch (error) {
      if (!(error instanceof TribError) || attempt === 8) throw error;
      if (error.message.includes('having different values')) return 'conflict';
    }
  }
}
