/** Masters behind proxies that give them save points, and the preload-file of Redis 8.10. */
import { expect, it, onTestFinished } from 'vitest';
import { array, bulk, request } from '../../src/protocol/resp/encode.ts';
import { bulksIn, RewritingProxy } from '../helpers/fakes/rewriting-proxy.ts';
import { expectFailure, trib } from '../helpers/programs/run.ts';
import { startCluster } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

class Preloading extends RewritingProxy {
  file = '';

  protected override request(args: string[]): string {
    return request(args);
  }

  protected override reply([name, ...args]: readonly string[], reply: string): string {
    const added = Object.entries({ save: '3600 1', 'preload-file': this.file }).filter(([setting]) =>
      args.includes(setting),
    );
    if (name !== 'CONFIG' || added.length === 0) return reply;
    const others = reply.includes('$') ? bulksIn(reply, reply.indexOf('$')) : [];
    return array([...others, ...added.flat()].map((word) => bulk(word)));
  }
}

it('is not persistent for a restart or for a move, unless the setting is empty', async () => {
  const live = await startCluster(2, { engine: 'bundled' });
  onTestFinished(live.stop);
  using first = await Preloading.inFrontOf({ port: live.ports[0] ?? 0 });
  using proxy = await Preloading.inFrontOf({ port: live.ports[1] ?? 0 });
  const [seed, target] = [`127.0.0.1:${first.port}`, `127.0.0.1:${proxy.port}`];
  await live.call(0, 'SET', 'b', '1');
  await live.call(1, 'SET', 'a', '1');
  await live.call(0, 'CONFIG', 'SET', 'cluster-announce-port', first.port);
  await until(async () => String(await live.linesOf(1)).includes(seed), 'the port to spread');
  await live.call(1, 'CONFIG', 'SET', 'cluster-announce-port', proxy.port);
  await until(async () => String(await live.linesOf(0)).includes(target), 'the port to spread');
  const restart = (...flags: string[]) => trib(['restart', seed, '--allow-downtime', '--dry-run', ...flags]);
  const move = (...flags: string[]) =>
    trib(['reshard', seed, '--range=3300', '--to', target, '--dry-run', ...flags]);

  proxy.file = 'rdb:/backup/dump.rdb';
  for (const run of [restart, move]) {
    expectFailure(await run(), 5, 'preload-file');
    expect((await run('--allow-data-loss')).code).toBe(0);
  }
  expectFailure(await move('--allow-data-loss', '--durable'), 5, '--durable cannot protect');
  proxy.file = '';
  expect([(await restart()).code, (await move('--durable')).code]).toEqual([0, 0]);
});
