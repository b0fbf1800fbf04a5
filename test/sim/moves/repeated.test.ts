import { expect, it } from 'vitest';
import { simulated } from '../world/vitest.ts';
import { world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

async function reshard() {
  const scene = await start({ range: '0-99' });
  const { source, target } = scene;
  const line = ['reshard', '--from', source.address, '--to', target.address, '--no-promote'];
  return { ...scene, line: (slots = 4) => [...line, `--slots=${slots}`] };
}

it('A reported loss refuses only the same request, until it is forgotten', async () => {
  const { cluster, target, disturb, run, barReplica, line } = await reshard();
  await barReplica();
  const first = await disturb(line(), 5, () => target.crash().then(() => target.boot()));
  const [restore = 'no command'] = /trib restore .*/.exec(first.text) ?? [];
  const refusal = { code: 5, text: expect.stringContaining(restore) };
  await cluster.untilQuiet();
  expect(await disturb(line())).toEqual(refusal);
  const calm = { code: 0, text: expect.not.stringMatching(/resume|lost/) };
  expect([await run('check'), await disturb(line(5))]).toEqual([calm, calm]);
  expect(await run('resume', '--yes')).toEqual({ code: 2, text: expect.stringContaining('--forget') });
  expect(await disturb(line())).toEqual(refusal);
  await run('resume', '--forget');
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
  expect(await disturb(line())).toEqual({ code: 5, text: expect.stringContaining('unfinished reshard') });
});

it('check mentions a plan that Ctrl-C has left, in one line', async () => {
  const { source, move, run } = await reshard();
  for (let slot = 4; slot < 100; slot++) await source.call('SET', keyOf(slot, 0), 1);
  await move([], 1, async (trib) => trib.kill('SIGINT'));
  const { code, text } = await run('check');
  expect([code, text.match(/.*resume.*/g)]).toEqual([0, [expect.stringContaining('of 100 slots left')]]);
});
