import { copyFileSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { world } from './faults.ts';
import { keyOf, startWithoutCopies } from './four-slots.ts';
import { atRequest, atStep, strike } from './strikes.ts';

simulated();

async function reshard() {
  const scene = await startWithoutCopies({ range: '0-99' });
  const { source, target } = scene;
  const line = ['reshard', '--from', source.address, '--to', target.address, '--no-promote'];
  return { ...scene, line: (slots = 4) => [...line, `--slots=${slots}`] };
}

it('A reported loss refuses only the same request, until resume has shown it again', async () => {
  const { cluster, target, disturb, run, barReplica, line } = await reshard();
  await barReplica();
  const first = await disturb(line(), 5, () => target.crash().then(() => target.boot()));
  // The first run also names a second seed, because it has seen the target fail.
  const [, range = 'no slots'] = /trib restore .* (--range .*)/.exec(first.text) ?? [];
  const restore = `trib restore FILE ${target.address} ${range}`;
  const refusal = { code: 5, text: expect.stringContaining(restore) };
  await cluster.untilQuiet();
  expect(await disturb(line())).toEqual(refusal);
  const calm = { code: 0, text: expect.not.stringMatching(/resume|lost/) };
  expect([await run('check'), await disturb(line(5))]).toEqual([calm, calm]);
  const report = { code: 0, text: expect.stringContaining(restore) };
  expect(await run('resume', '--dry-run')).toEqual(report);
  expect(await disturb(line())).toEqual(refusal);
  expect(await run('resume', '--yes')).toEqual(report);
  expect(await disturb(line())).toEqual(calm);
});

it('A loss that fix has reported is repeated too, until resume has finished the plan', async () => {
  const { target, disturb, run, barReplica, line } = await reshard();
  await barReplica();
  await disturb(line(), 5, async (trib) => trib.kill('SIGKILL'));
  await target.crash().then(() => target.boot());
  await world().sleep(10_000);
  expect((await run('fix', '--yes')).code).toBe(1);
  expect(await disturb(line())).toEqual({
    code: 5,
    text: expect.stringMatching(/trib restore.*trib resume/s),
  });
  expect([(await run('resume', '--yes')).code, (await disturb(line())).code]).toEqual([0, 0]);
});

it('A request is recognized although its target is a replica now', async () => {
  const { cluster, target, disturb, line } = await reshard();
  await disturb(line(), 4, async (trib) => trib.kill('SIGKILL'));
  await target.crash();
  await world().sleep(15_000);
  await target.boot();
  await world().sleep(10_000);
  expect(cluster.masterOf(target)).not.toBe(target);
  expect(await disturb(line())).toMatchObject({
    text: expect.stringContaining('Continuing the unfinished reshard'),
  });
});

it('check mentions a plan that Ctrl-C has left, and how to give it up', async () => {
  const { source, move, run } = await reshard();
  for (let slot = 4; slot < 100; slot++) await source.call('SET', keyOf(slot, 0), 1);
  await move([], 1, async (trib) => trib.kill('SIGINT'));
  const { code, text } = await run('check');
  expect([code, text.match(/.*resume.*/g)]).toEqual([
    0,
    [expect.stringContaining('of 100 slots left'), expect.stringContaining('--forget')],
  ]);
});

it('A request with --plan continues its plan, and moves further slots once that is done', async () => {
  const { target, disturb, line } = await reshard();
  const file = join(world().dir, 'move.json');
  const words = [...line(), '--plan', file];
  await disturb(words, 3, async (trib) => trib.kill('SIGKILL'));
  const saved = JSON.parse(readFileSync(file, 'utf8'));
  expect((await disturb(words)).code).toBe(0);
  expect([target.core.state.myself.slots.size, JSON.parse(readFileSync(file, 'utf8'))]).toEqual([
    5466,
    saved,
  ]);
  await disturb(words);
  expect(target.core.state.myself.slots.size).toBe(5470);
});

it('A plan file that apply has finished does not stand for its request any more', async () => {
  const { target, disturb, line } = await reshard();
  const file = join(world().dir, 'move.json');
  await disturb([...line(), '--plan', file], 3, async (trib) => trib.kill('SIGKILL'));
  expect((await startTrib(world(), ['apply', file, '--yes']).exited).code).toBe(0);
  await disturb(line());
  expect(target.core.state.myself.slots.size).toBe(5470);
});

it('resume takes a move before a later plan, and names that', async () => {
  const { target, third, disturb, run, line } = await reshard();
  await disturb(line(), 3, async (trib) => trib.kill('SIGKILL'));
  const trib = startTrib(world(), ['config', 'set', third.address, 'hz', '20', '--yes']);
  await trib.exited.then(strike(atStep('set-config'), () => trib.kill('SIGKILL')));
  const { code, text } = await run('resume', '--yes');
  expect([code, target.core.state.myself.slots.size]).toEqual([0, 5466]);
  expect(text).toContain('leaves the unfinished config-set');
});

it('del-node --failed is refused beside a move, but not once a colleague has finished that', async () => {
  const { cluster, third, move, run, stateDir } = await reshard();
  await move([], 3, async (trib) => trib.kill('SIGKILL'));
  await cluster.replicasOf(third)[0]?.crash();
  await world().sleep(15_000);
  expect((await run('del-node', '--failed', '--yes')).code).toBe(5);
  renameSync(stateDir, `${stateDir}.first`);
  expect((await move([])).code).toBe(0);
  rmSync(stateDir, { recursive: true });
  renameSync(`${stateDir}.first`, stateDir);
  expect((await run('del-node', '--failed', '--yes')).code).toBe(0);
});

it('A fix that leaves a conflict has a reason and next commands', async () => {
  const { source, target, run } = await reshard();
  await target.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', source.id);
  await source.call('CLUSTER', 'SETSLOT', 0, 'MIGRATING', target.id);
  await target.send([['ASKING'], ['SET', keyOf(0, 0), 'other']]);
  const { code, text } = await run('fix', '--yes', '--json');
  const document = JSON.parse(text);
  const { reason, next } = document.error ?? document;
  expect([code, reason, next.length > 0]).toEqual([1, 'keys-differ', true]);
});

it("The manual's recovery after a loss finishes the move, beside a client that writes and deletes", async () => {
  const manual = readFileSync(new URL('../../../docs/outage.md', import.meta.url), 'utf8');
  expect(manual).toMatch(
    /2\. .*\*\*copy the source's RDB.*restore them from it as trib advises.*\n3\. Run `trib resume HOST:PORT`/,
  );
  const { cluster, source, target, disturb, run, barReplica, line } = await reshard();
  await barReplica();
  const write = async (...words: string[]) => cluster.ownersOf(keySlot(words[1] ?? ''))[0]?.call(...words);
  await disturb(line(), 5, async (trib) => {
    trib.kill('SIGKILL');
    await target.crash().then(() => target.boot());
  });
  await world().sleep(10_000);
  const reported = await run('fix', '--yes');
  const [printed = ''] = /trib restore .*/.exec(reported.text) ?? [];
  const copy = join(world().dir, 'copy.rdb');
  copyFileSync(join(world().dir, String(source.port), 'dump.rdb'), copy);
  const slot = Number(/--range (\d+)/.exec(printed)?.[1]);
  await write('SET', keyOf(slot, slot), 'written since');
  const words = printed.replaceAll('`', '').replace('FILE', copy).split(' ').slice(1);
  expect((await startTrib(world(), [...words, '--yes']).exited).code).toBe(5);
  await write('DEL', keyOf(slot, slot + 4));
  expect((await run('resume', '--yes')).code).toBe(0);
  expect((await run('resume', '--yes')).text).toContain('nothing to resume');
  const values = await Promise.all(
    Array.from({ length: 80 }, (_, index) => write('GET', keyOf(index % 4, index))),
  );
  const expected = Array.from({ length: 80 }, (_, index): string | null => String(index));
  expect(values).toEqual(expected.with(slot, 'written since').with(slot + 4, null));
  expect([target.core.state.myself.slots.size, (await run('check')).code]).toEqual([5466, 0]);
});

it('A plan file is refused after its loss, until resume has run', async () => {
  const { cluster, target, disturb, run, barReplica, line } = await reshard();
  await barReplica();
  const file = join(world().dir, 'move.json');
  await disturb([...line(), '--dry-run', '--plan', file]);
  const apply = async () => (await startTrib(world(), ['apply', file, '--yes']).exited).code;
  const crashed = strike(atRequest(target, 'BGSAVE'), () => target.crash().then(() => target.boot()));
  expect(await apply().finally(crashed)).toBe(1);
  await cluster.untilQuiet();
  expect([await apply(), await apply(), (await run('resume', '--yes')).code, await apply()]).toEqual([
    5, 5, 0, 0,
  ]);
});
