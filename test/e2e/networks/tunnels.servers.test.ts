/** Checks what trib concludes from addresses that lead through tunnels, or to other servers than before. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { loadNewDataset } from '../../helpers/data/dataset.ts';
import { expectNothingLost } from '../../helpers/data/intact.ts';
import { Network } from '../../helpers/faults/network.ts';
import { cleanly, expectFailure, expectOutput, signalled, trib } from '../../helpers/programs/run.ts';
import { countKeys, type LiveCluster, slotCountsOf, startCluster } from '../../helpers/servers/clusters.ts';
import { byDefault, describeOn, type Redis7 } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../../helpers/servers/standalone.ts';

const at = (port: number | undefined): string => `127.0.0.1:${port}`;

let redis7: Redis7;
let live: LiveCluster;
let network: Network;
let seed: string;
const others: { stop(): Promise<void> }[] = [];

function useSetUp(engine: Redis7['engine']): void {
  beforeEach(async () => {
    redis7 = engine === 'bundled' ? { engine, version: 'redis-7.0' } : { engine };
    live = await startCluster(3, redis7);
    network = new Network();
    seed = at(live.ports[0]);
  });
  afterEach(async () => {
    network.close();
    for (const each of [live, ...others.splice(0)]) await each.stop();
  });
}

const server = async (prefix: string, keys: number, ...directives: string[]): Promise<Standalone> => {
  const started = await startStandalone(redis7.engine, ['--repl-diskless-sync-delay', '0', ...directives]);
  others.push(started);
  for (let index = 0; index < keys; index++) await started.client.call('SET', `${prefix}${index}`, 'v');
  return started;
};
const replicaOf = async (master: Standalone, ...directives: string[]): Promise<Standalone> => {
  const replica = await server('', 0, '--replicaof', '127.0.0.1', String(master.port), ...directives);
  await until(async () => (await replica.info('master_link_status')) === 'up', 'the replica');
  return replica;
};
const forwarded = async (): Promise<string> =>
  (await Promise.all(live.ports.map((port) => network.relay(() => port)))).map(({ port }) => at(port)).join();
const sync = (from: string, ...flags: string[]): string[] => [
  ...['sync', seed, '--from', from, '--state-dir', join(live.dir, 'state'), '--yes', ...flags],
];

/** trib draws the same conclusions on both engines, so each takes a part of the tests. */
const redis7ByDefault = (sample: Redis7['engine']): Redis7['engine'][] =>
  (['bundled', 'redis-server'] as const).filter((engine) => byDefault(sample).includes(engine));

describeOn(redis7ByDefault('bundled'), (engine) => {
  useSetUp(engine);

  it('Plans, advice and topology files keep the whole list of forwarded ports', async () => {
    const ports = await forwarded();
    network.hide(live.ports);
    const [plan, layout] = [join(live.dir, 'plan.json'), join(live.dir, 'cluster.yaml')];
    const move = ['--from', live.idOf(1), '--to', live.idOf(0), '--slots', '10'];
    await network.trib(['reshard', ports, ...move, '--plan', plan, '--dry-run']);
    expect((await network.trib(['apply', plan, '--yes'])).code).toBe(0);
    writeFileSync(layout, (await network.trib(['export', ports])).stdout);
    expect((await network.trib(['diff', layout])).code).toBe(0);
    await live.call(0, 'CLUSTER', 'SETSLOT', 0, 'MIGRATING', live.idOf(1));
    const { stdout, stderr } = await network.trib(['check', ports]);
    expect(stdout + stderr).toContain(`trib fix ${ports}`);
  });

  it('An import moves no key if its source reaches another cluster at the announced addresses', async () => {
    const other = await startCluster(1, redis7);
    const lone = await startCluster(1, {
      ...redis7,
      directives: [['cluster-announce-port', String(other.ports[0])]],
    });
    others.push(other, lone);
    const source = await server('a', 20);
    const from = at((await network.relay(() => source.port)).port);
    const ran = await trib(['import', lone.addresses[0] ?? '', '--from', from, '--yes']);
    expectFailure(ran, 5, 'would send its keys to the wrong server');
    expect([await source.client.call('DBSIZE'), await countKeys(other)]).toEqual([20, 1]);
    expect((await trib(['import', seed, '--from', from, '--yes'])).code).toBe(0);
    expect([await source.client.call('DBSIZE'), await countKeys(live)]).toEqual([0, 20]);
  });

  it('The keys of another cluster are no copy of those of a master that has failed', async () => {
    const other = await startCluster(3, redis7);
    others.push(other);
    await other.call(1, 'SET', 'c', 'theirs');
    await live.kill(1);
    const { stdout } = await trib(['check', `${seed},${other.addresses[1]}`]);
    expect(stdout).toContain(`${other.addresses[1]} is a member of another cluster`);
    expect(stdout).not.toMatch(/Copies|Save the keys/);
  });

  it('An address that leads to several nodes does not name one', async () => {
    let turn = 0;
    const shared = at((await network.relay(() => live.ports[turn++ % 3] ?? 0)).port);
    const ran = await trib(['drain', shared, shared, '--yes']);
    expectFailure(ran, 2, `${shared} leads to several nodes`);
  });

  it('call refuses a list with nodes of two clusters', async () => {
    const other = await startCluster(1, redis7);
    others.push(other);
    const ran = await trib(['call', `${seed},${other.addresses[0]}`, 'PING']);
    expectFailure(ran, 2, 'do not belong together');
  });

  it('A port that names the node to remove is also the way to it', async () => {
    const four = await startCluster(3, { ...redis7, spares: 1 });
    others.push(four);
    const [entry = '', , , spare = ''] = four.addresses;
    expect((await trib(['add-node', spare, entry, '--yes'])).code).toBe(0);
    network.hide(four.ports.slice(3));
    const port = at((await network.relay(() => four.ports[3] ?? 0)).port);
    expect((await network.trib(['del-node', entry, port, '--yes'])).code).toBe(0);
    expect(await four.linesOf(3)).toHaveLength(1);
  });

  describe('a proxy', () => {
    it('takes a login, which no message shows', async () => {
      const proxy = at(await network.socks('me:s3cret@'));
      expect((await trib(['check', seed, '--proxy', `socks5://me:s3cret%40@${proxy}`])).code).toBe(0);
      const refused = await trib(['check', seed, '--proxy', `socks5://me:wr0ng@${proxy}`]);
      expect(refused.stderr).toContain(`The proxy ${proxy} refused the login.`);
      const malformed = await trib(['check', seed, '--proxy', `http://me:wr0ng@${proxy}`]);
      expectFailure(malformed, 2, 'takes socks5://HOST:PORT');
      expect(refused.stderr + malformed.stderr).not.toContain('wr0ng');
    });

    it('is part of advised commands, where it is not taken for an argument', async () => {
      await live.call(1, 'CONFIG', 'SET', 'maxmemory', '1gb');
      const proxy = `socks5://${at(await network.socks())}`;
      const { stdout } = await trib(['check', seed, '--proxy', proxy]);
      expect(stdout).toContain(`trib config set ${seed} maxmemory VALUE --proxy ${proxy}`);
    });

    it('is named if it is the one that fails', async () => {
      const absent = await trib(['check', seed, '--proxy', 'socks5://127.0.0.1:1']);
      expect(absent.stderr).toContain('Cannot connect to the proxy 127.0.0.1:1: connection refused.');
      const proxy = at(await network.socks());
      const unknown = await trib(['check', 'nowhere.test:7000', '--proxy', `socks5://${proxy}`]);
      expect(unknown.stderr).toContain(`nowhere.test:7000 through the proxy ${proxy}: host unreachable.`);
    });
  });
});

describeOn(redis7ByDefault('redis-server'), (engine) => {
  useSetUp(engine);

  it('A plan that was begun behind forwarded ports is resumed behind others', async () => {
    const dataset = await loadNewDataset(live.ports[0] ?? 0, 2000, 38);
    const move = ['--from', live.idOf(1), '--to', live.idOf(0), '--slots', '2000', '--rate', '300', '--yes'];
    const moved = async (): Promise<boolean> => (await slotCountsOf(live))[0] !== 5461;
    expect((await signalled(['reshard', await forwarded(), ...move], 'SIGKILL', moved)).code).toBeNull();
    network.close();
    network = new Network();
    network.hide(live.ports);
    await cleanly(network.trib(['resume', await forwarded(), '--yes']));
    expect(await slotCountsOf(live)).toEqual([7461, 3462, 5461]);
    await expectNothingLost(live.ports[0] ?? 0, dataset);
  });

  describe('a sync', () => {
    it('refuses two servers that do not belong together, and takes a master with its replica', async () => {
      const [one, other] = [await server('a', 5), await server('b', 5)];
      const refused = await trib(sync(`${at(one.port)},${at(other.port)}`, '--once'));
      expectFailure(refused, 2, 'do not belong together');
      const replica = await replicaOf(one);
      expect((await trib(sync(`${at(replica.port)},${at(one.port)}`, '--once'))).code).toBe(0);
      expect(await countKeys(live)).toBe(5);
    });

    it('continues with its data set at another address, but not with another one at its address', async () => {
      const [one, other] = [await server('a', 20), await server('b', 15)];
      let behind = one;
      const tunnel = at((await network.relay(() => behind.port)).port);
      expect((await trib(sync(tunnel, '--once'))).code).toBe(0);
      behind = other;
      expect((await trib(sync(tunnel, '--once'))).code).toBe(5);
      await one.client.call('SET', 'later', 'v');
      const again = await trib(sync(at(one.port), '--once'));
      expect([again.code, again.stdout]).toEqual([0, expect.stringContaining('Continuing an earlier sync')]);
      expect(await countKeys(live)).toBe(21);
    });

    it('continues from a state that names its source by address, as bbbe43d wrote it', async () => {
      const [one, other] = [await server('a', 20), await server('b', 15)];
      let behind = one;
      const tunnel = at((await network.relay(() => behind.port)).port);
      expect((await trib(sync(tunnel, '--once'))).code).toBe(0);
      const file = join(
        live.dir,
        'state',
        readdirSync(join(live.dir, 'state')).find((name) => name.endsWith('.json')) ?? '',
      );
      writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), source: [tunnel] }));
      behind = other;
      expect((await trib(sync(tunnel, '--once'))).code).toBe(5);
      behind = one;
      expect((await trib(sync(tunnel, '--once'))).stdout).toContain('Continuing an earlier sync');
    });

    it('does not follow another server that takes the address of its source', async () => {
      const [one, other] = [await server('a', 20), await server('b', 20)];
      let behind = one;
      const tunnel = await network.relay(() => behind.port);
      const ran = await signalled(sync(at(tunnel.port)), 'SIGINT', async (stdout) => {
        if (behind === one && (await countKeys(live)) === 20) {
          behind = other;
          tunnel.cut();
        }
        return stdout.includes('Another server answers');
      });
      expect(ran.stdout).toContain(`Another server answers at ${at(tunnel.port)}`);
      expect(
        network
          .commandsTo(other.port)
          .filter((sent) => !/^(INFO|CLUSTER (MYID|NODES)|CLIENT NO-TOUCH)/.test(sent)),
      ).toEqual([]);
      expect(await countKeys(live)).toBe(20);
    });

    it('locks and releases a master and its replica behind forwarded ports', async () => {
      const master = await server('a', 1);
      const ports = [master.port, (await replicaOf(master)).port];
      const from = (await Promise.all(ports.map((port) => network.relay(() => port))))
        .map(({ port }) => at(port))
        .join();
      network.hide(ports);
      const cutOver = await network.trib(sync(from, '--cutover'));
      expect([cutOver.code, cutOver.stdout]).toEqual([
        0,
        expect.not.stringContaining('will accept writes if'),
      ]);
      const released = await network.trib(['sync', '--from', from, '--release', '--events']);
      expect([released.code, released.stdout]).toEqual([0, expect.stringContaining('"nodes":2')]);
    });

    it('locks no server that only has the address under which a replica is listed', async () => {
      const [master, unrelated] = [await server('a', 1), await server('b', 0)];
      await replicaOf(master, '--replica-announce-port', String(unrelated.port));
      const ran = await trib(sync(at(master.port), '--cutover'));
      expectOutput(ran, 0, `Another server answers at ${at(unrelated.port)}`);
      expect(await unrelated.client.text('SET', 'mine', 'v')).toBe('OK');
    });
  });
});
