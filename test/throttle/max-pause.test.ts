/** For how long a batch may block masters that have no clients. */
import { expect, it } from 'vitest';
import { delay, systemClock } from '../../src/core/clock.ts';
import { defaultMoveOptions, type MoveOptions } from '../../src/plan/plan.ts';
import { bulk } from '../../src/protocol/resp/encode.ts';
import { Pace } from '../../src/throttle/pace.ts';
import { serve } from '../helpers/fakes/scripted-node.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const ofTrib = 'cmdstat_info:calls=1,usec=1,rejected_calls=0';

/** A master that trib has just measured. Its statistics are `state.lines`. */
async function measured(options: Partial<MoveOptions> = {}, lines = (): string => ofTrib) {
  const state = { lines };
  const replies = {
    get 'INFO commandstats'() {
      return bulk(state.lines());
    },
  };
  const { client } = await serve('7.4.0', '', replies);
  const pace = new Pace(undefined, systemClock);
  pace.start({ ...defaultMoveOptions, ...options }, { movesSlots: true });
  await pace.throttle.measure([client]);
  const pauseMs = (nodeTimeoutMs = 15_000): number => pace.maxPauseMsOn([client], nodeTimeoutMs);
  return { pace, client, state, pauseMs };
}

const calls = (command: string, count: number): string =>
  `${ofTrib}\r\ncmdstat_${command}:calls=${Math.floor(count)},usec=0,rejected_calls=0`;

it('A master without clients gets longer pauses, which stay far below its node timeout', async () => {
  const { pauseMs } = await measured();
  expect([15_000, 1000, 100, 0].map(pauseMs)).toEqual([20, 10, 5, 5]);
});

it.each([
  [{ maxPauseMs: 2 }, 2],
  [{ maxPauseMs: 8 }, 8],
  [{ maxPauseMs: 100 }, 100],
  [{ isPauseFixed: true }, 5],
])('The pause of %j holds', async (options, ms) => {
  expect((await measured(options)).pauseMs()).toBe(ms);
});

it('A pause that is set during the move holds, even if it is the default', async () => {
  const { pace, pauseMs } = await measured();
  pace.change({ keysPerSecond: 100 });
  expect(pauseMs()).toBe(20);
  pace.change({ maxPauseMs: 5 });
  expect(pauseMs()).toBe(5);
});

it.each([undefined, 100])('One request of a new client shortens pauses (--max-load %s)', async (percent) => {
  const { pace, client, state, pauseMs } = await measured({ maxLoadPercent: percent });
  const nextBatch = async (): Promise<number> => {
    await delay(systemClock, 101);
    await pace.throttle.wait(client, undefined);
    await delay(systemClock, 5);
    return pauseMs();
  };
  await nextBatch();
  expect(await nextBatch()).toBe(20);
  state.lines = () => calls('get', 1);
  expect(await nextBatch()).toBe(5);
});

it.each([
  ['only publish', () => calls('publish', performance.now())],
  ['cannot be seen in its statistics', () => ''],
])('Pauses stay short if the clients of a master %s', async (_, lines) => {
  expect((await measured({}, lines)).pauseMs()).toBe(5);
});

it('Pauses stay short if only one of the two masters has clients', async () => {
  const [idle, used] = [await measured(), await measured({}, () => calls('get', performance.now()))];
  const masters = [idle.client, used.client];
  await idle.pace.throttle.measure(masters);
  expect([idle.pauseMs(), idle.pace.maxPauseMsOn(masters, 15_000)]).toEqual([20, 5]);
});

it('Pauses are short again when the measurement is old', async () => {
  const { pauseMs } = await measured();
  await delay(systemClock, 1000);
  expect(pauseMs()).toBe(5);
});
