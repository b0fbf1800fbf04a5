/** Copies data out of an imitation of a hosted service, and into one. */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { HostedService } from '../helpers/fakes/hosted-service.ts';
import { Network } from '../helpers/faults/network.ts';
import { expectFailure, expectOutput } from '../helpers/programs/run.ts';
import { fromCluster } from './scene.ts';

let scene: Awaited<ReturnType<typeof fromCluster>>;
let proxy: HostedService;
const network = new Network();
const [hosted, own] = [() => `${scene.words[2]}`, () => `${scene.words[0]}`];

beforeAll(async () => {
  scene = await fromCluster(['bundled', 'bundled'], { masters: 1 }, { masters: 1 });
  const [node = { port: 0 }] = scene.sourceNodes;
  proxy = await HostedService.inFrontOf(node);
  network.route(node.port, proxy.port);
  await scene.fill(20);
});
afterAll(async () => {
  proxy[Symbol.dispose]();
  await scene[Symbol.asyncDispose]();
});

it('verify and sync see the keys that INFO does not show', async () => {
  const words = [own(), '--from', hosted()];
  expectOutput(await network.trib(['verify', ...words, '--max-lag', '0']), 1, '20 differences');
  const ran = await network.trib(['sync', ...words, '--once', '--yes']);
  expectOutput(ran, 0, /cannot tell whether clients wrote.*20 keys copied/s);
  expect(ran.stdout).not.toContain('caught up');
  expect(await scene.differences()).toEqual([]);
});

it('sync does not overwrite them', async () => {
  await scene.to.call('SET', 'key:0', 'other');
  const ran = await network.trib(['sync', hosted(), '--from', own(), '--once', '--yes']);
  expect([ran.code, String(await scene.from.call('GET', 'key:0'))]).toEqual([5, 'first']);
});

it('backup names the ways that need no SYNC', async () => {
  const ran = await network.trib(['backup', hosted(), join(tempDir(), 'backup')]);
  expectFailure(ran, 1, /provider's snapshots.*trib sync --once/s);
});

it('sync copies a stream into a target that reports no replication ID', async () => {
  proxy.hidesHistory = true;
  await scene.to.call('FLUSHALL');
  await scene.from.call('FLUSHALL');
  await scene.to.call('XADD', 'jobs', '1-1', 'job', 1);
  const ran = await network.trib(['sync', hosted(), '--from', own(), '--once', '--yes']);
  expect([ran.code, await scene.from.call('XLEN', 'jobs')], ran.stderr).toEqual([0, 1]);
});
