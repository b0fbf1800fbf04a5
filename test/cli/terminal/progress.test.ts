/** The progress line, fed with the events of simulated runs. */

import { expect, it } from 'vitest';
import type { Session } from '../../../src/cli/session.ts';
import { plainPaint, signsFor } from '../../../src/cli/views/style.ts';
import { Progress, waitingLine } from '../../../src/cli/views/terminal/progress.ts';
import { rendered } from '../../../src/core/render.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import { loadDataset, makeDataset } from '../../helpers/data/dataset.ts';
import { fillSlots } from '../../helpers/data/filled-slots.ts';
import { plain } from '../../helpers/programs/plain.ts';
import { trib } from '../../helpers/programs/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { until } from '../../helpers/servers/servers.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { moveWords, start } from '../busy-masters.shared.ts';

simulated();

const eventsIn = (stdout: string): TribEvent[] =>
  stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

it.each(['migrate', 'atomic'])('counts all sources from the start, and never falls: %s', async (engine) => {
  const live = await start('bundled');
  await loadDataset(live.ports[0] ?? 0, makeDataset(1000, 1, Date.now()));
  const move = ['--from', 'all', '--to', live.seed, '--slots', '600', '--engine', engine];
  const { stdout } = await trib(['reshard', live.seed, ...move, '--yes', '--events']);
  const progress = new Progress(
    { isTerminal: true, width: 80, paint: plainPaint, signs: signsFor({}) } as Session,
    () => 0,
  );
  const lines = eventsIn(stdout)
    .flatMap((event) => progress.saw(event) ?? [])
    .map(rendered);
  const percents = lines.map((line) => Number(/(\d+)%/.exec(line)?.[1]));
  expect(percents).toEqual(percents.toSorted((one, other) => one - other));
  for (const line of lines.slice(0, -1)) {
    const [percent = 0, done = 0, total = 0] = /(\d+)% +(\d+)\/(\d+)/.exec(line)?.slice(1).map(Number) ?? [];
    expect(Math.abs(percent - (100 * done) / total), line).toBeLessThanOrEqual(1);
  }
  expect([percents[0], percents.at(-1)]).toEqual([0, 100]);
  expect([...new Set(lines.map((line) => /\/\d+ keys/.exec(line)?.[0]))]).toEqual([expect.any(String)]);
});

it('says what it waits for while a target fails over', async () => {
  const live = await start('bundled', 1);
  await fillSlots(live, 2, 100);
  const running = startTrib([...moveWords(live, 2, 'migrate'), '--rate', '20', '--events']);
  await until(() => running.stdout.includes('keys-moved'), 'the first keys');
  await live.kill(1);
  await running.ended;
  const lines = eventsIn(running.stdout).flatMap((event) =>
    event.type === 'retrying' ? waitingLine(event) : [],
  );
  expect(plain(lines)).toContain(
    `Waiting for ${live.addresses[1]} to answer, or for its replica to take over`,
  );
  expect(lines.join()).not.toMatch(/IOERR|refused/);
});
