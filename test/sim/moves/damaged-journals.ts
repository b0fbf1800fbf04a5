/** A file of a move's journal is cut, removed or damaged, and then the target crashes. No run may exit with 0 over the loss. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '../servers/cluster.ts';
import { families } from '../servers/families.ts';
import type { Server } from '../servers/server.ts';
import type { Scenario } from '../world/seeds.ts';
import { startTrib } from '../world/trib.ts';
import type { World } from '../world/world.ts';
import { keyOf } from './key-of.ts';

const [slotCount, keyCount] = [6, 120];

const harms: Record<string, (file: string, bytes: Buffer, world: World) => void> = {
  removed: (file) => rmSync(file),
  cut: (file, bytes, { random }) => truncateSync(file, random.below(bytes.length)),
  'cut before a record': (file, bytes, world) => {
    const starts = bytes.latin1Slice().matchAll(/\{"(?:type|atMs|journal)":/g);
    truncateSync(file, world.pick([...starts]).index);
  },
  damaged: (file, bytes, { random }) => {
    const at = random.below(bytes.length);
    bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << random.below(8)), at);
    writeFileSync(file, bytes);
  },
};

/** Any sixteen seeds in a row have each harm to each file, in a live and in a resumed run. */
export const damagedJournals: Scenario = {
  name: 'damaged-journals',
  async run(world, seed) {
    const [name, harm] = Object.entries(harms)[seed % 4] as [string, (typeof harms)[string]];
    const [isMainFile, isKilled] = [(seed & 4) === 0, (seed & 8) === 0];
    await using cluster = await Cluster.start(world, {
      ...{ count: world.pick([3, 6]), nodeTimeoutMs: 5000, databases: 1, hasAof: false },
      version: world.pick(families),
    });
    await cluster.form();
    const [source, target, third] = cluster.all as [Server, Server, Server];
    await source.send(Array.from({ length: keyCount }, (_, at) => ['SET', keyOf(at % slotCount, at), at]));
    await target.call('SET', keyOf(6000, 0), 'stays');
    await cluster.save();
    await cluster.replicasOf(target)[0]?.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');

    const line = [
      '--range',
      `0-${slotCount - 1}`,
      '--to',
      target.address,
      '--pipeline=10',
      '--rate=50',
      '--yes',
    ];
    const copies = world.pick([[], [], ['--no-durable']]);
    const trib = startTrib(world, ['reshard', third.address, ...line, '--engine=migrate', ...copies]);
    const moved = 10 + world.random.below(keyCount - 30);
    while (Number(await target.call('DBSIZE')) <= moved) await world.sleep(20);
    if (isKilled) trib.kill('SIGKILL');
    const dir = join(world.dir, 'state', 'trib', 'moves');
    const file = join(dir, readdirSync(dir).find((one) => one.endsWith('.evidence') === isMainFile) ?? '');
    harm(file, readFileSync(file), world);
    await target.crash();
    await target.boot();
    if (isKilled) await cluster.untilQuiet();

    const { code, stdout, stderr } = await (isKilled
      ? startTrib(world, ['resume', third.address, '--yes'])
      : trib
    ).exited;
    const left = Number(await source.call('DBSIZE')) + Number(await target.call('DBSIZE')) - 1;
    const text = `${file} was ${name}; exit code ${code} with ${left} keys: ${stdout}${stderr}`;
    assert.equal(code === 0, left === keyCount, text);
    assert.ok(code === 0 || /keys (?:was |were )+lost in slots? /.test(stdout + stderr), text);
    return { [`exit ${code}`]: 1 };
  },
};
