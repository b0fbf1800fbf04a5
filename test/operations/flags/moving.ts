/** The rows for the flags of moves. Each of the three commands passes these on by itself. */
import { onTestFinished } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { deny, world } from '../../sim/moves/faults.ts';
import { keyOf } from '../../sim/moves/four-slots.ts';
import { atRequest, endOfSteps, strike, when } from '../../sim/moves/strikes.ts';
import { type Settings, slotCount } from '../../sim/servers/cluster.ts';
import { type Row, rowsOf } from './row.ts';
import {
  addEmptyMaster,
  between,
  firstKey,
  misplace,
  nodeTimeoutMs,
  openSlots,
  run,
  type Scene,
  seed,
  slots,
  startScene,
  times,
} from './scene.ts';

/** Each line moves `slots` from the source to the target. */
const lines = {
  reshard: ['--range=5457-5460', '--to=7001'],
  rebalance: ['--weight=7000=5457,7001=5466,7002=5461', '--threshold=0'],
  fix: [],
} as const;
type Mover = keyof typeof lines;

async function startMove(command: Mover, settings?: Partial<Settings>) {
  const scene = await startScene(settings);
  if (command === 'fix') await openSlots(scene);
  const { cluster, target } = scene;
  const move = async (...flags: readonly string[]) => {
    const ran = await run([command, seed, ...lines[command], '--yes', ...flags]);
    const owns = (slot: number) => cluster.ownersOf(slot).includes(cluster.masterOf(target));
    return { ...ran, moved: slots.filter(owns).length };
  };
  return { ...scene, move };
}

/** The target crashes in the middle of the move, and returns at once from a file without the moved keys. */
async function withCrash({ move, target }: Awaited<ReturnType<typeof startMove>>, flags: readonly string[]) {
  let batches = 0;
  const isHalfDone = when((_, packet) => packet.includes('\nMIGRATE\r') && ++batches === 5);
  const crashed = strike(isHalfDone, () => target.crash().then(() => target.boot()));
  return move('--pipeline=10', '--rate=100', ...flags).finally(crashed);
}

async function keysOfBoth({ cluster, source, target }: Scene): Promise<unknown[]> {
  return Promise.all([source, target].map((node) => cluster.masterOf(node).call('DBSIZE')));
}

/** Moves the slots, of which the first also has a key that takes between 1 and 5 ms. */
async function withBigKey(command: Mover, ...flags: readonly string[]) {
  const scene = await startMove(command);
  await scene.source.call('SET', firstKey(), 'x'.repeat(100_000));
  const { code } = await scene.move(...flags);
  return { code, keys: await keysOfBoth(scene) };
}

function rowsOfMover(command: Mover): Row[] {
  const timeouts = async (flags: readonly string[]) => {
    const { migrates } = await (await startMove(command)).move(...flags);
    return Math.max(...migrates.map(({ timeoutMs }) => timeoutMs));
  };
  const usesMigrate = async (flags: readonly string[]) => {
    const { move } = await startMove(command, { version: 'valkey-9.0' });
    const { moved, migrates } = await move(...flags);
    return { moved, usesMigrate: migrates.length > 0 };
  };
  return rowsOf(command, [
    {
      flag: 'durable',
      typed: '--no-durable',
      promise: 'does not recover the keys that a target has lost',
      async observe(flags) {
        const scene = await startMove(command);
        await scene.targetReplica.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
        const { code } = await withCrash(scene, flags);
        const [left, arrived] = await keysOfBoth(scene);
        return { code, keys: Number(left) + Number(arrived) };
      },
      without: { code: 0, keys: 80 },
      with: { code: 1, keys: between(1, 79) },
    },
    {
      flag: 'no-save',
      promise: 'leaves the moved keys out of the file of the target',
      async observe(flags) {
        const { move, target } = await startMove(command);
        const { code } = await move(...flags);
        await target.crash().then(() => target.boot());
        return { code, keysAfterCrash: await target.call('DBSIZE') };
      },
      without: { code: 0, keysAfterCrash: 80 },
      with: { code: 0, keysAfterCrash: 0 },
    },
    {
      flag: 'no-promote',
      promise: 'does not promote the replica of a target that has lost keys',
      async observe(flags) {
        const scene = await startMove(command);
        const { code } = await withCrash(scene, flags);
        return { code, role: scene.targetReplica.role };
      },
      without: { code: 0, role: 'master' },
      with: { code: 0, role: 'replica' },
    },
    {
      flag: 'timeout',
      typed: '--timeout=7777',
      promise: 'is the timeout of MIGRATE',
      observe: timeouts,
      without: between(1, nodeTimeoutMs),
      with: 7777,
    },
    {
      flag: 'timeout',
      typed: '--timeout=60000',
      promise: 'lifts the limit of the node timeout, although it is the default',
      observe: timeouts,
      without: between(1, nodeTimeoutMs),
      with: between(15_000, 60_000),
    },
    {
      flag: 'pipeline',
      typed: '--pipeline=3',
      promise: 'is the number of keys in one MIGRATE',
      async observe(flags) {
        const { migrates } = await (await startMove(command)).move(...flags);
        return Math.max(...migrates.map(({ keys }) => keys));
      },
      without: between(4, 20),
      with: 3,
    },
    {
      flag: 'max-pause',
      typed: '--max-pause=1',
      promise: 'decides which keys are too big',
      observe: (flags) => withBigKey(command, '--big-keys=skip', ...flags),
      without: { code: 0, keys: [0, 80] },
      with: { code: 5, keys: [1, 79] },
    },
    {
      flag: 'big-keys',
      typed: '--big-keys=skip',
      promise: 'leaves a big key on its source',
      observe: (flags) => withBigKey(command, '--max-pause=1', ...flags),
      without: { code: 0, keys: [0, 80] },
      with: { code: 5, keys: [1, 79] },
    },
    {
      flag: 'big-keys',
      typed: '--big-keys=refuse',
      promise: 'moves no key if one is big',
      observe: (flags) => withBigKey(command, '--max-pause=1', ...flags),
      without: { code: 0, keys: [0, 80] },
      with: { code: 5, keys: [80, 0] },
    },
    {
      flag: 'rate',
      typed: '--rate=10',
      promise: 'spreads 80 keys over 8 seconds',
      async observe(flags) {
        const { migrates, moved } = await (await startMove(command)).move(...flags);
        return { moved, spanMs: Number(migrates.at(-1)?.atMs) - Number(migrates[0]?.atMs) };
      },
      without: { moved: 4, spanMs: between(0, 1000) },
      with: { moved: 4, spanMs: between(7800, 9000) },
    },
    command === 'fix'
      ? {
          flag: 'engine',
          typed: '--engine=atomic',
          promise: 'still uses MIGRATE, because atomic migration does not accept open slots',
          observe: usesMigrate,
          without: { moved: 4, usesMigrate: true },
          with: { moved: 4, usesMigrate: true },
          changesNothing: true,
        }
      : {
          flag: 'engine',
          typed: '--engine=atomic',
          promise: 'lets the servers migrate whole slots, although that leaves no copies',
          observe: usesMigrate,
          without: { moved: 4, usesMigrate: true },
          with: { moved: 4, usesMigrate: false },
        },
    {
      flag: 'replace',
      promise: 'overwrites another value on the target',
      async observe(flags) {
        const { target, move } = await startMove(command);
        const key = keyOf(slots[0], 10);
        const write = () => target.send([['ASKING'], ['SET', key, 'other']]);
        if (command === 'fix') await write();
        // For the other commands, the slot opens only during the run.
        const isOpen = when(() => target.core.state.importing.has(slots[0]));
        const written = command === 'fix' ? undefined : strike(isOpen, write);
        const { code } = await move('--rate=10', ...flags).finally(written);
        return { code, value: String((await target.send([['ASKING'], ['GET', key]]))[1]) };
      },
      without: { code: command === 'fix' ? 1 : 5, value: 'other' },
      with: { code: 0, value: 'own' },
    },
  ]);
}

/** The runner passes these on for all commands. */
const guardRows = rowsOf('reshard', [
  {
    flag: 'max-load',
    typed: '--max-load=2',
    promise: 'slows a move down beside clients',
    async observe(flags) {
      const { source, move } = await startMove('reshard');
      await source.send(times(400, (index) => ['SET', keyOf(slots[0], 20 + index), 'own']));
      const reads = times(100, () => ['GET', keyOf(0, 0)]);
      const reading = world().scheduler.every(20, () => void source.send(reads));
      const { migrates, moved } = await move('--pipeline=1', ...flags).finally(() => reading.cancel());
      return { moved, spanMs: Number(migrates.at(-1)?.atMs) - Number(migrates[0]?.atMs) };
    },
    without: { moved: 4, spanMs: between(0, 300) },
    with: { moved: 4, spanMs: between(400, 10_000) },
  },
  {
    flag: 'allow-eviction',
    promise: 'moves keys to a target that will evict others',
    async observe(flags) {
      const { source, target, move } = await startMove('reshard');
      await source.send(slots.map((slot) => ['SET', keyOf(slot, 0), 'x'.repeat(50_000)]));
      const used = Number(/used_memory:(\d+)/.exec(String(await target.call('INFO', 'memory')))?.[1]);
      await target.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-random', 'maxmemory', used + 120_000);
      const { code, moved } = await move(...flags);
      return { code, moved };
    },
    without: { code: 5, moved: 0 },
    with: { code: 0, moved: 4 },
  },
  {
    flag: 'fail-on-doubt',
    typed: '--no-fail-on-doubt',
    promise: 'exits with 0 if sent keys vanish from the target',
    async observe(flags) {
      const { source, target, move } = await startMove('reshard');
      const keys = times(400, (index) => keyOf(slots[0], 100 + index));
      await source.send(keys.map((key) => ['SET', key, 1]));
      // Hide the deletions from the statistics, or trib would take them as the reason for the missing keys.
      const vanish = () =>
        target.send([
          ['DEL', ...keys],
          ['CONFIG', 'RESETSTAT'],
        ]);
      return (await move(...flags).finally(strike(endOfSteps, vanish))).code;
    },
    without: 1,
    with: 0,
  },
  {
    flag: 'replica-timeout',
    typed: '--replica-timeout=1s',
    promise: 'stops if a replica of the target hangs for 3 seconds',
    async observe(flags) {
      const { source, targetReplica, move } = await startMove('reshard');
      const resumed = strike(atRequest(source, 'MIGRATE'), async () => {
        targetReplica.pause();
        await world().sleep(3000);
        targetReplica.resume();
      });
      const { code, moved } = await move(...flags).finally(resumed);
      return { code, moved };
    },
    without: { code: 0, moved: 4 },
    with: { code: 6, moved: 0 },
  },
  {
    flag: 'ignore-lagging-replicas',
    promise: 'hands slots over although the replica of the target lacks their keys',
    async observe(flags) {
      const { source, target, move } = await startMove('reshard');
      const stalled = strike(atRequest(source, 'MIGRATE'), () => target.stallReplication());
      const { code, moved } = await move('--replica-timeout=1s', ...flags).finally(stalled);
      return { code, moved };
    },
    without: { code: 6, moved: 0 },
    with: { code: 0, moved: 4 },
  },
  {
    flag: 'allow-data-loss',
    promise: 'empties a master that then deletes a misplaced key',
    async observe(flags) {
      const { source, third } = await startScene();
      await misplace(source, third, 16_000, keyOf(16_000, 0));
      // Without CONFIG, trib cannot keep the master from following its last slot.
      await deny(source, 'config');
      const { code } = await run(['reshard', seed, '--range=0-5460', '--to=7001', '--yes', ...flags]);
      return { code, slots: slotCount(source) };
    },
    without: { code: 5, slots: 5461 },
    with: { code: 0, slots: 0 },
  },
  {
    flag: 'allow-downtime',
    promise: 'gives a slot to a new master that lacks the user of a client',
    async observe(flags) {
      const scene = await startScene({ count: 7 });
      const added = await addEmptyMaster(scene);
      await scene.source.call('ACL', 'SETUSER', 'app', 'on', '>secret', '~*', '+@all');
      const client = await RawConnection.open(scene.source.port);
      onTestFinished(() => client.close());
      await client.pipeline([
        ['AUTH', 'app', 'secret'],
        ['GET', firstKey()],
      ]);
      const { code } = await run(['reshard', seed, '--range=5457', '--to', added.address, '--yes', ...flags]);
      return { code, slots: slotCount(added) };
    },
    without: { code: 5, slots: 0 },
    with: { code: 0, slots: 1 },
  },
]);

export const movingRows: readonly Row[] = [
  ...rowsOfMover('reshard'),
  ...rowsOfMover('rebalance'),
  ...rowsOfMover('fix'),
  ...guardRows,
];
