import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ClientPool } from '../../src/client/pool.ts';
import type { TribEvent } from '../../src/events/events.ts';
import type { MoveContext } from '../../src/move/context.ts';
import { moveSlots } from '../../src/move/run.ts';
import { defaultMoveOptions, type MoveOptions, type MoveSlots, PLAN_VERSION } from '../../src/plan/plan.ts';
import { chooseDialect } from '../../src/preflight/choose-engine.ts';
import { SlotSet } from '../../src/protocol/slots/slot-set.ts';
import { AtomicPeers } from '../helpers/fakes/atomic-peers.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';
import { clusterOf } from '../helpers/fakes/views.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

/** For tests with real servers see atomic-migration.servers.test.ts. */
describe('Atomic slot migration of Valkey (scripted peers)', () => {
  let peers: AtomicPeers;
  let pool: ClientPool;

  const atomic = { engine: 'atomic' } as const;

  beforeEach(async () => {
    peers = await AtomicPeers.start();
  });
  afterEach(() => peers.stop());

  const stepOf = (first: number, last: number): MoveSlots => ({
    kind: 'move-slots',
    source: peers.ref('source'),
    target: peers.ref('target'),
    slots: [{ first, last }],
  });

  function running(options: Partial<MoveOptions> = {}, signal = new AbortController().signal) {
    const events: TribEvent[] = [];
    pool?.close();
    pool = testPool({ retryTimeoutMs: 1000 });
    const context: MoveContext = stepContext(pool, {
      emit: (event) => events.push(event),
      signal,
      moveOptions: { ...defaultMoveOptions, ...options },
      atomic: { dialect: 'valkey', mayFallBack: options.engine !== 'atomic' },
    });
    return { events, context };
  }

  it('starts once for many slots and is polled until it ends', async () => {
    const { context, events } = running();
    expect(await moveSlots(stepOf(0, 99), context)).toBe('done');
    expect(peers.started).toEqual(['0-99']);
    const moved = events.filter((event) => event.type === 'slot-moved');
    expect(moved).toHaveLength(100);
    expect(moved[3]).toMatchObject({ slot: 3, keys: 3 });
    expect(peers.requests.some((line) => /SETSLOT|MIGRATE /.test(line))).toBe(false);
    expect(await moveSlots(stepOf(0, 99), running().context)).toBe('already');
  });

  it.each([
    ['9.0.4', 2],
    ['9.0.5', 1],
  ])('moves five ranges on Valkey %s in %i migrations', async (version, migrations) => {
    peers.version = version;
    const slots = [0, 10, 20, 30, 40].map((first) => ({ first, last: first + 2 }));
    expect(await moveSlots({ ...stepOf(0, 0), slots }, running().context)).toBe('done');
    expect(peers.started).toHaveLength(migrations);
    expect([...peers.ownedBy('target')]).toEqual([...SlotSet.fromRanges(slots)]);
  });

  it('waits for a migration that an earlier run started', async () => {
    peers.begin('10-29');
    expect(await moveSlots(stepOf(20, 39), running().context)).toBe('done');
    expect(peers.started).toEqual(['10-29', '30-39']);
    expect([...peers.ownedBy('target')]).toEqual([...SlotSet.fromRanges([{ first: 10, last: 39 }])]);
  });

  it('reports the reason of a failure as worded by the server', async () => {
    peers.fate = { state: 'failed', message: 'Connection reset by peer' };
    await expect(moveSlots(stepOf(0, 9), running(atomic).context)).rejects.toMatchObject({
      code: 'failed',
      message: expect.stringMatching(/slots 0-9 to 127\.0\.0\.1.*Connection reset by peer/),
    });
    expect([...peers.ownedBy('target')]).toEqual([]);
  });

  it("reports the server's message if it refuses", async () => {
    peers.refusal = '-ERR Slots are being migrated by somebody else\r\n';
    await expect(moveSlots(stepOf(0, 9), running(atomic).context)).rejects.toThrow(
      'ERR Slots are being migrated by somebody else',
    );
  });

  async function interrupt(state: 'endless' | 'late') {
    peers.fate = { state, message: '' };
    const controller = new AbortController();
    const moving = moveSlots(stepOf(0, 9), running({}, controller.signal).context);
    await peers.untilStarted();
    controller.abort();
    return moving;
  }

  it('is cancelled if the operator interrupts, and returns the remaining slots', async () => {
    expect(await interrupt('endless')).toMatchObject({ slots: [{ first: 0, last: 9 }] });
    expect(peers.cancelled).toBe(1);
    expect([...peers.ownedBy('target')]).toEqual([]);
  });

  it('counts a migration that ended before it could be cancelled', async () => {
    expect(await interrupt('late')).toBe('done');
    expect(peers.ownedBy('target').has(9)).toBe(true);
  });

  /** The choice of the preflight for a move between the peers, which run Valkey 9.1. */
  function choose(options: Partial<MoveOptions>): Promise<string | undefined> {
    const { context } = running(options);
    const cluster = clusterOf([{ number: 1, slots: '0-16383' }, { number: 2 }], { version: '9.1.0' });
    const nodes = cluster.nodes.map((node, index) => ({
      ...node,
      ...peers.ref(index === 0 ? 'source' : 'target'),
      view: node.view && { ...node.view, brand: 'valkey' as const },
    }));
    const plan = { version: PLAN_VERSION, operation: 'drain', seed: cluster.seed } as const;
    return chooseDialect(
      { ...plan, options: context.moveOptions, steps: [stepOf(0, 9)] },
      { ...cluster, nodes },
      pool,
    );
  }

  it('is not used if the operator wants MIGRATE or one of its options', async () => {
    expect(await choose({})).toBe('valkey');
    for (const options of [{ engine: 'migrate' }, { replace: true }, { keysPerSecond: 5 }] as const)
      expect(await choose(options)).toBeUndefined();
    // The peers do not support SETSLOT.
    await expect(moveSlots(stepOf(0, 9), { ...running().context, atomic: undefined })).rejects.toThrow(
      'SETSLOT',
    );
    expect(peers.started).toEqual([]);
  });

  it('is refused if a node does not support it', async () => {
    peers.offeredBy = ['source'];
    await expect(choose({ engine: 'atomic' })).rejects.toMatchObject({
      code: 'usage',
      message: `${peers.nameOf('target')} does not support atomic slot migration.`,
    });
    expect(await choose({ engine: 'auto' })).toBeUndefined();
  });
});
