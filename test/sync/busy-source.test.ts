/** A source that changes keys about as fast as a sync may copy them. */
import { expect, it } from 'vitest';
import { delay, systemClock } from '../../src/core/clock.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { simulated } from '../sim/world/vitest.ts';
import { fromServer } from './scene.ts';

simulated();

/** Syncs 20 keys a second, beside an application that writes until the sync has ended or warned of its speed. */
async function syncBeside(writesPerSecond: number, keys: number, ...flags: string[]) {
  await using scene = await fromServer(['bundled', 'bundled'], [], { masters: 1 });
  await scene.fill(keys);
  const sync = startTrib([
    'sync',
    ...scene.words,
    '--yes',
    '--rate',
    '20',
    '--state-dir',
    scene.dir,
    ...flags,
  ]);
  const said = (): string => sync.stdout + sync.stderr;
  for (let at = 0; at < 10_000 && !sync.hasEnded && !said().includes('keep up'); at++) {
    await scene.from.send('', [['SET', `new:${at}`, 1]]);
    await delay(systemClock, 1000 / writesPerSecond);
  }
  sync.signal('SIGKILL');
  return said();
}

it('says with both rates that it cannot keep up', async () => {
  expect(await syncBeside(50, 10)).toMatch(
    /changes [45]\d keys a second, and trib copies (19|2\d)\. Raise --rate/,
  );
});

it('does not pause the writes while further rounds shorten the lag', async () => {
  const said = await syncBeside(18, 120, '--cutover', '--events');
  expect(said).toContain('"stoppedMs"');
  // The last report follows the cutover.
  const lagsMs = Array.from(said.matchAll(/"lagMs":(\d+)/g), ([, ms]) => Number(ms));
  expect(lagsMs.at(-2)).toBeLessThan(1500);
});
