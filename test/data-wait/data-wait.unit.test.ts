import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { ClientPool } from '../../src/client/pool.ts';
import { TribError } from '../../src/core/errors.ts';
import type { Text } from '../../src/core/text.ts';
import { VirtualClock } from '../../src/core/virtual-clock.ts';
import { DataWait, joinLimit, type Limit, limitOf } from '../../src/data-wait/wait.ts';
import type { TribEvent } from '../../src/events/events.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';
import { idOf } from '../helpers/fakes/views.ts';
import { plain } from '../helpers/programs/plain.ts';

const node = { id: idOf(1), address: { host: '127.0.0.1', port: 7001 } };

/** Returns a wait in virtual time. The node, which is also its own master, reports these fields of INFO. */
function waitFor(limit: Limit, fields = '', { saves = true } = {}) {
  const clock = new VirtualClock();
  const info = async () => parseInfo(fields.replaceAll(' ', '\n'));
  const pool = { clock, at: () => ({ info }) } as unknown as ClientPool;
  const events: TribEvent[] = [];
  const context = {
    pool,
    signal: new AbortController().signal,
    emit: (event: TribEvent) => events.push(event),
  };
  return { clock, events, wait: new DataWait(context, limit, () => [{ node, master: node, saves }]) };
}

describe('A wait for a save without a counter, which may take ten minutes and 10 s for its keys', () => {
  const saving = 'rdb_bgsave_in_progress:1 db0:keys=1000000';

  it.each([
    ['the default timeout', 611, limitOf(undefined, 1000)],
    ['a given timeout', 2, limitOf(2000, 1000)],
    ['the default join timeout', 611, joinLimit({ joinTimeoutMs: 1000, isJoinTimeoutGiven: false })],
    ['a given join timeout', 1, joinLimit({ joinTimeoutMs: 1000, isJoinTimeoutGiven: true })],
  ])('ends with %s after %i s', async (_, seconds, limit) => {
    const { clock, wait } = waitFor(limit, saving);
    while (wait.elapsedMs < 700_000 && !(await wait.isOverdue())) {
      await setImmediate();
      clock.advance(100);
    }
    expect(Math.floor(wait.elapsedMs / 1000)).toBe(seconds);
  });

  it('asks the node before it gives up', async () => {
    const { clock, wait } = waitFor(limitOf(undefined, 1000), saving);
    clock.advance(1000);
    expect(await wait.isOverdue()).toBe(false);
  });
});

describe('A wait for a condition', () => {
  const giveUp = (reason: Text) => new TribError('timeout', reason);
  const noPause = () => 0;

  it.each([
    [1, 'already'],
    [2, 'done'],
  ])('that holds at attempt %i returns "%s"', async (attempt, outcome) => {
    const { wait } = waitFor(limitOf(1000, 1000));
    const whyNot = async ({ count }: { count: number }) => (count < attempt ? 'not yet' : undefined);
    expect(await wait.until(giveUp, whyNot, noPause)).toBe(outcome);
  });

  it('makes two attempts even if its time is over, and throws the last reason', async () => {
    const { clock, wait } = waitFor(limitOf(1000, 1000));
    clock.advance(1000);
    await expect(wait.until(giveUp, async ({ count }) => `attempt ${count}`, noPause)).rejects.toThrow(
      'attempt 2',
    );
  });

  it.each([
    ['the progress of a load', 'loading:1', '127.0.0.1:7001 is loading its data'],
    ['its own reason for a replica that only lags', 'master_link_status:up master_repl_offset:9', 'not yet'],
  ])('shows %s', async (_, fields, example) => {
    const { events, wait } = waitFor(limitOf(undefined, 1000), fields, { saves: false });
    expect(await wait.isAlive(node)).toBe(true);
    wait.show('not yet');
    expect(plain(events)).toEqual([{ type: 'waiting', missing: 1, example }]);
  });
});
