/**
 * Runs the commands that connect in networks where an address is not a node. The tiers run a sample;
 * `npm run test:long -- networks` runs every command in every network.
 */
import { expect, it, onTestFinished } from 'vitest';
import manifest from '../../../oclif.manifest.json' with { type: 'json' };
import { wait } from '../../../src/index.ts';
import { succeed } from '../../engine/scene.ts';
import { loadNewDataset } from '../../helpers/data/dataset.ts';
import { expectNothingLost } from '../../helpers/data/intact.ts';
import { Network } from '../../helpers/faults/network.ts';
import { trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../../helpers/servers/clusters.ts';
import { allEngines, allServers, describeOn, hasTurn } from '../../helpers/servers/engines.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import type { Use } from '../every-command/commands.ts';
import { commands, members, spares, withOtherKeys } from '../every-command/commands.ts';

interface Way {
  /** By the index of the node; default: the address that it announces. */
  readonly addresses?: readonly string[];
  readonly seeds?: readonly string[];
  readonly proxy?: string;
  /** The command may fail with such a message. Without it, it must succeed. */
  readonly refusal?: RegExp;
}

const at = (port: number): string => `127.0.0.1:${port}`;
const namesStranger =
  /[Aa]nother (server answers|node uses its address)|does not answer|is unreachable|was lost|different clusters|is not empty|discards \d+ keys/;

async function balancer(network: Network, { ports }: LiveCluster): Promise<string> {
  let turn = 0;
  return at((await network.relay(() => ports[turn++ % members] ?? 0)).port);
}

/** The second master, or for `create` an empty node, is displaced before trib's request of this number. */
const displaced =
  (request: number) =>
  async (network: Network, { ports }: LiveCluster, stranger: number) => {
    for (const port of [ports[1] ?? 0, ports[7] ?? 0]) {
      let requests = 0;
      const relay = await network.relay(
        () => (requests < request ? port : stranger),
        () => void (++requests === request && relay.cut()),
      );
      network.route(port, relay.port);
    }
    return { refusal: namesStranger };
  };

const networks: Record<string, (network: Network, live: LiveCluster, stranger: number) => Promise<Way>> = {
  direct: async () => ({}),
  'one address for all nodes': async (network, live) => ({ seeds: [await balancer(network, live)] }),
  async 'only that address'(network, live) {
    network.hide(live.ports);
    return { seeds: [await balancer(network, live)], refusal: /leads to several nodes|Cannot connect/ };
  },
  async 'forwarded ports'(network, { ports }, stranger) {
    const recorded = await network.relay(() => stranger);
    for (const port of ports) network.route(port, recorded.port);
    const addresses = await Promise.all(
      ports.map(async (port) => at((await network.relay(() => port)).port)),
    );
    return { addresses, seeds: addresses.slice(0, members) };
  },
  async SOCKS(network, { ports }) {
    network.hide(ports);
    const addresses = ports.map((port) => `node.internal:${port}`);
    return { addresses, seeds: addresses.slice(0, 1), proxy: `socks5://${at(await network.socks())}` };
  },
  'a stranger at an announced address': displaced(0),
  'a stranger after the survey': displaced(2),
  'a stranger in the middle of the run': displaced(14),
};

const sample: Record<string, readonly string[]> = {
  'one address for all nodes': ['backup', 'reshard'],
  'only that address': ['check'],
  'forwarded ports': ['add-node', 'apply', 'sync'],
  SOCKS: ['create', 'restore'],
  'a stranger at an announced address': ['call'],
};

/** What a server may be asked before trib knows who it is, or to explain why it is there. */
const harmless =
  /^(INFO|CLUSTER (MYID|NODES|INFO|COUNTKEYSINSLOT|GETSLOTMIGRATIONS|MIGRATION)|CONFIG GET|ACL LIST|CLIENT NO-TOUCH)\b/;

describeOn(allEngines, (engine) => {
  const isAll = process.env['TRIB_NETWORKS'] === 'all';
  const rows = Object.entries(networks).flatMap(([place, open]) =>
    Object.entries(commands)
      .filter(([name]) => isAll || sample[place]?.includes(name))
      .map(([name, prepare]) => ({ name, place, open, prepare })),
  );

  it.each(rows.filter((_, turn) => hasTurn(engine, turn, allServers)))(
    '$name with $place',
    async ({ name, open, prepare }) => {
      const version = engine === 'bundled' ? ({ version: 'redis-7.0' } as const) : {};
      const [live, stranger, source] = await Promise.all([
        startCluster(members, { engine, ...version, replicas: 1, spares, nodeTimeoutMs: 3000 }),
        startCluster(1, { engine }),
        startStandalone(engine, ['--repl-diskless-sync-delay', '0']),
      ]);
      const network = new Network();
      for (const stop of [source.stop, stranger.stop, live.stop, () => network.close()]) onTestFinished(stop);
      const [home = 0, strangerPort = 0] = [live.ports[0], stranger.ports[0]];
      const dataset = await loadNewDataset(home, 600, 20_261_226);
      await stranger.call(0, 'SET', 'its-own', 'value');
      await succeed(wait({ seeds: at(home), for: ['replicas'], timeoutMs: 60_000 }));

      const {
        addresses = live.addresses,
        seeds = [at(home)],
        proxy,
        refusal,
      } = await open(network, live, strangerPort);
      const { words, afterSuccess }: Use = await prepare({
        ...{ live, dataset, source, seeds: seeds.join(',') },
        from: ['--from', at(source.port), ...(proxy === undefined ? [] : ['--from-proxy', proxy])],
        addressOf: (index) => addresses[index] ?? '',
      });
      const [command = '', ...rest] = words;
      const patience = refusal !== undefined && 'join-timeout' in manifest.commands[name as 'fix'].flags;
      const flags = [
        ...(proxy === undefined ? [] : ['--proxy', proxy]),
        ...(patience ? ['--join-timeout', '8000'] : []),
      ];
      const ran = await network.trib([command, ...flags, ...rest], { timeoutMs: 100_000 });
      const output = ran.stdout + ran.stderr;

      expect(network.commandsTo(strangerPort).filter((sent) => !harmless.test(sent))).toEqual([]);
      expect(output).not.toMatch(/failed over|has failed or restarted/);
      if (ran.code === 0) await afterSuccess(ran);
      else {
        expect(ran.code, output).not.toBeNull();
        // The source of an import reaches the cluster from trib's side, where the stranger is.
        expect(output).toMatch(
          refusal ?? (name === 'import' ? /would send its keys to the wrong server/ : /^$/),
        );
        await trib(['fix', at(home), '--yes']);
      }
      if (!withOtherKeys.includes(name)) await expectNothingLost(home, dataset);
    },
  );
});
