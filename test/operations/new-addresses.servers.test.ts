import { createServer } from 'node:net';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { inspectDataset, loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { expectDone, trib } from '../helpers/programs/run.ts';
import { describeOn, runsSlowTests, serversAnd, type TestEngine } from '../helpers/servers/engines.ts';
import { type Servers, startServers } from '../helpers/servers/servers.ts';

let live: Servers | undefined;
let strangers: readonly Servers[] = [];
afterEach(async () => {
  for (const servers of [live, ...strangers]) await servers?.stop();
  live = undefined;
  strangers = [];
});

const directives = [
  ['appendonly', 'yes'],
  ['appendfsync', 'always'],
] as const;
/** Uses replicas on some servers only, to save time. */
const replicasOn: Readonly<Partial<Record<TestEngine, number>>> = { 'redis-server': 1, 'valkey-9': 1 };
/** Where other nodes take the former addresses: the members then list each other without an address. */
const takenOn: readonly TestEngine[] = ['bundled', 'redis-6', 'redis-server', 'valkey-9'];

describe('A cluster restarted at new addresses', () => {
  describeOn((['bundled', ...serversAnd('redis-6', 'valkey-8')] as const).filter(runsSlowTests), (engine) => {
    const taken = takenOn.includes(engine);
    const title = `is reconnected by trib fix, given the addresses${taken ? ', while other nodes have the former ones' : ''}, without losing a key`;
    it(title, async () => {
      const replicas = replicasOn[engine] ?? 0;
      live = await startServers(Array(3 * (1 + replicas)).fill(engine), {
        directives,
        nodeTimeoutMs: 3000,
      });
      await expectDone('create', ...live.addresses, '--replicas', String(replicas), '--yes', '--wait');
      const ports = live.nodes.map(({ port }) => port);
      const dataset = makeDataset(300, 7, Date.now());
      await loadDataset(ports[0] ?? 0, dataset);
      const addresses = await live.restartElsewhere(async () => {
        // A link to a port that does not answer is listed as connected, like one to a host that is gone.
        for (const port of taken ? [] : ports) {
          const silent = createServer((socket) => socket.on('error', () => {}).resume());
          silent.listen(port + 10_000, '127.0.0.1');
          onTestFinished(() => void silent.close());
        }
        if (!taken) return;
        const started = await Promise.allSettled(ports.map((port) => startServers([engine], { port })));
        // A server of another test may have taken a port meanwhile, which serves as well.
        strangers = started.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
      });
      const [first = ''] = addresses;

      const alone = await trib(['fix', first, '--yes']);
      expect(alone.code).toBe(5);
      expect(alone.stderr).toContain(`${first} cannot reach any of the ${addresses.length - 1} other nodes`);
      expect(alone.stderr).toMatch(/list them all: trib fix \S+ HOST:PORT HOST:PORT/);

      // As several arguments or as one.
      const words = engine === 'bundled' ? [addresses.join(',')] : addresses;
      await expectDone('fix', ...words, '--yes');
      const checked = await trib(['check', first, '--json']);
      expect(checked.code, checked.stdout).toBe(0);
      expect(JSON.parse(checked.stdout).nodes).toHaveLength(addresses.length);
      expect(await inspectDataset(Number(first.split(':')[1]), dataset)).toMatchObject({
        lost: 0,
        wrong: 0,
      });
    });
  });
});
