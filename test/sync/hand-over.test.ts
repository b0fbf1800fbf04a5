/** A cutover takes over from a sync that follows, and nothing else ends that sync. */

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { expectFailure, trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fromCluster, fromServer, type Scene } from './scene.ts';

const bundled = ['bundled', 'bundled'] as const;
const cutover = { until: 'cutover' } as const;
type AnyScene = Scene<{ stop(): Promise<void> }>;

simulated();

function lineOf(scene: AnyScene, ...flags: string[]): string[] {
  return ['sync', ...scene.words, '--yes', '--state-dir', scene.dir, ...flags];
}

async function follow(scene: AnyScene, ...flags: string[]) {
  await scene.fill(50);
  const first = startTrib(lineOf(scene, ...flags));
  await until(() => first.hasEnded || followerIn(scene) !== undefined, 'the first copy');
  return Object.assign(first, {
    async [Symbol.asyncDispose]() {
      if (!first.hasEnded) first.signal('SIGKILL');
      await first.ended;
    },
  });
}

function followerIn({ dir }: AnyScene): string | undefined {
  const name = readdirSync(dir).find((file) => file.endsWith('.json'));
  const follower = name && JSON.parse(readFileSync(join(dir, name), 'utf8')).follower;
  return follower?.hasCopied ? follower.jobId : undefined;
}

async function expectFollowing(scene: AnyScene, value: string): Promise<void> {
  await scene.from.call('SET', 'key:0', value);
  await until(async () => String(await scene.to.call('GET', 'key:0')) === value, 'the copy of a write');
}

it('ends the first sync with 0, and says so', async () => {
  await using scene = await fromServer(bundled);
  await using first = await follow(scene);
  const second = await trib(lineOf(scene, '--cutover'));
  expect(second).toMatchObject({ code: 0, stdout: expect.stringContaining('complete: 0 keys copied') });
  const { code, stdout } = await first.ended;
  expect(code).toBe(0);
  expect(stdout).toMatch(
    /has taken over from this one: 50 keys copied.*\nKeep your applications on the source/,
  );
  expect(readdirSync(scene.dir).filter((name) => /asked|granted/.test(name))).toEqual([]);
});

it('says so in JSON', async () => {
  await using scene = await fromServer(bundled);
  await using first = await follow(scene, '--json');
  expect(await scene.sync(cutover)).toMatchObject({ isContinued: true, written: 0 });
  const { code, stdout } = await first.ended;
  expect({ code, ...JSON.parse(stdout) }).toMatchObject({
    code: 0,
    ok: true,
    handedOver: true,
    cutover: null,
  });
});

it.each([0, 1])('continues a source with %i replicas whose backlog overflows meanwhile', async (replicas) => {
  await using scene = await fromCluster(bundled, { replicas, config: { 'repl-backlog-size': '16384' } });
  await using first = await follow(scene);
  const request = join(scene.dir, `${followerIn(scene)}.asked`);
  let [isOver, count] = [false, 0];
  const second = scene.sync(cutover).finally(() => (isOver = true));
  await until(() => isOver || existsSync(request), 'the request');
  await until(async () => {
    await scene.from.send('{a}', [['SET', `{a}${count++}`, 'x'.repeat(20_000)]]);
    return isOver || first.hasEnded;
  }, 'the end of the first sync');
  expect(await second).toMatchObject({ isContinued: true });
  expect(scene.notes.join('\n')).not.toMatch(/Copying \d+ slots again/);
  expect((await first.ended).code).toBe(0);
  expect(await scene.differences()).toEqual([]);
});

it('leaves the first following after a dry run, a declined question and a refusal', async () => {
  await using scene = await fromServer(bundled);
  await using first = await follow(scene);
  await scene.sync({ ...cutover, dryRun: true });
  const approve = async () => {
    await expectFollowing(scene, 'during the question');
    return false;
  };
  expect(await scene.sync({ ...cutover, approve })).toBeUndefined();
  for (const other of [{ match: ['key:1*'] }, { exclude: ['key:1*'] }, { functions: false }])
    await expect(scene.sync({ ...cutover, ...other })).rejects.toThrow('with another selection');
  await expect(scene.sync({ ...cutover, startOver: true })).rejects.toThrow('A running sync follows');
  await expect(scene.sync()).rejects.toThrow('Another trib process (sync');
  await expectFollowing(scene, 'afterwards');
  expect(first.hasEnded).toBe(false);
});

it('refuses a cutover during the first copy, also with other patterns', async () => {
  await using scene = await fromServer(bundled);
  await scene.fill(50);
  const first = startTrib(lineOf(scene, '--match', 'key:*', '--rate', '1'));
  await until(() => readdirSync(scene.dir).some((file) => file.endsWith('.json')), 'the first write');
  await expect(scene.sync(cutover)).rejects.toThrow('another selection: all keys that match key:*');
  await expect(scene.sync({ ...cutover, match: ['key:*'] })).rejects.toThrow('Another trib process (sync');
  expect([followerIn(scene), first.hasEnded]).toEqual([undefined, false]);
  first.signal('SIGKILL');
  await first.ended;
});

it('does not take over from another source or state folder, and says where it can', async () => {
  await using scene = await fromServer(bundled);
  await using other = await fromServer(bundled);
  await using first = await follow(scene, '--replace-target');
  const flags = ['--cutover', '--replace-target', '--allow-data-loss'];
  const advice = /run its line with --cutover on its machine, with the same user and state folder/;
  const elsewhere = await trib(['sync', ...scene.words, '--yes', '--state-dir', other.dir, '--cutover']);
  expectFailure(elsewhere, 5, advice);
  expectFailure(await trib(lineOf(scene, ...flags).with(3, other.words[2] ?? '')), 5, advice);
  await expectFollowing(scene, 'afterwards');
  expect(first.hasEnded).toBe(false);
});

it('cuts over other keys beside a sync that follows', async () => {
  await using scene = await fromServer(bundled);
  await using first = await follow(scene, '--match', 'key:*');
  await scene.from.call('SET', 'user:1', 'a');
  expect(await scene.sync({ ...cutover, match: ['user:*'] })).toMatchObject({ written: 1 });
  expect(first.hasEnded).toBe(false);
});

it('gives up on a sync that is paused, which follows again afterwards', async () => {
  await using scene = await fromServer(bundled);
  await using first = await follow(scene);
  await trib(['pace', scene.words[0] ?? '', '--pause']);
  await expect(scene.sync({ ...cutover, joinTimeoutMs: 3000 })).rejects.toThrow('goes on following');
  await trib(['pace', scene.words[0] ?? '', '--continue']);
  for (const value of ['one', 'two', 'three']) await expectFollowing(scene, value);
  expect(first.hasEnded).toBe(false);
});

it('does not wait for a sync that was killed', async () => {
  await using scene = await fromServer(bundled);
  await (await follow(scene))[Symbol.asyncDispose]();
  expect(await scene.sync(cutover)).toMatchObject({ isContinued: true, written: 0 });
  expect(scene.notes.join()).not.toContain('takes over');
});

it('ignores the request of a cutover that was killed, and whatever clients send', async () => {
  await using scene = await fromServer(bundled);
  await using first = await follow(scene);
  const request = join(scene.dir, `${followerIn(scene)}.asked`);
  writeFileSync(request, '0123456789abcdef');
  await until(() => !existsSync(request), 'the removal of the request');
  const question = { v: 1, answerTo: '__trib__:answers:1', change: { cutover: true }, handOver: true };
  for (const node of scene.target.nodes) {
    await node.call('CLIENT', 'SETNAME', 'trib-sync-:sync:0123456789abcdef');
    await node.call('PUBLISH', '__trib__:jobs', JSON.stringify(question));
  }
  for (const value of ['one', 'two', 'three']) await expectFollowing(scene, value);
  expect(first.hasEnded).toBe(false);
});
