import { describe, expect, it } from 'vitest';
import { isTemporary, NotNow, type Reply, ReplyError, refusal } from '../../src/client/command.ts';
import { reasonToResend, Waiting } from '../../src/client/waiting.ts';
import type { Clock } from '../../src/core/clock.ts';

const node = { host: 'node', port: 1 };
const busy = new ReplyError('BUSY Redis is busy running a script.');

describe('A request that was put off', () => {
  const repliesOf = (text: string): Reply[] =>
    text.split(', ').map((word) => (/^(OK|QUEUED)$/.test(word) ? Buffer.from(word) : new ReplyError(word)));

  it.each([
    ['SET, DEL', 'BUSY, BUSY', true],
    ['INFO, SET', 'OK, LOADING', true],
    ['ASKING, RESTORE', 'OK, BUSY', true],
    ['MULTI, SET, DEL, EXEC', 'OK, QUEUED, BUSY, EXECABORT', true],
    ['MULTI, EXEC', 'OK, EXECABORT Transaction discarded because of: BUSY', true],
    ['SET, DEL', 'OK, BUSY', false],
    ['SET, DEL', 'BUSY, OK', false],
    ['PTTL, MIGRATE', 'BUSY, ERR Target instance replied with error: BUSYKEY', false],
    ['MIGRATE', 'ERR Target instance replied with error: LOADING', false],
    ['RESTORE', 'BUSYKEY Target key name already exists.', false],
    ['GET', 'MASTERDOWN', false],
  ])('%s with the replies %s is sent again: %s', (names, replies, isResent) => {
    const commands = names.split(', ').map((name) => [name]);
    expect(reasonToResend(commands, repliesOf(replies), false) !== undefined).toBe(isResent);
  });

  it('is sent again as a whole if it is repeatable', () => {
    expect(reasonToResend([['SET'], ['DEL']], [Buffer.from('OK'), busy], true)).toBe(busy);
  });

  it('fails as temporary, unlike one that is denied or wrong', () => {
    const errors = ['LOADING', 'NOPERM', 'ERR'].map((text) => refusal(node, ['GET'], new ReplyError(text)));
    expect(errors.map(isTemporary)).toEqual([true, false, false]);
    expect(errors[0]).toBeInstanceOf(NotNow);
  });
});

describe('Waiting', () => {
  function setUp(busyUntilMs: number) {
    const state = { nowMs: 0, reports: [] as number[], stop: new AbortController() };
    const clock = {
      monotonicMs: () => state.nowMs,
      after(ms: number, run: () => void) {
        state.nowMs += ms;
        queueMicrotask(run);
      },
    } as unknown as Clock;
    const onWait = () => state.reports.push(state.nowMs);
    const waiting = new Waiting({ clock, timeoutMs: 60_000, signal: state.stop.signal, onWait });
    const ask = (limitMs?: number) =>
      waiting.repeat(
        node,
        async () => (state.nowMs < busyUntilMs ? busy : undefined),
        (reply) => reply,
        limitMs,
      );
    return { state, ask };
  }

  it('outlasts a script, and reports it once after a second', async () => {
    const { state, ask } = setUp(8000);
    expect(await ask()).toBeUndefined();
    expect(state.reports.map((ms) => Math.floor(ms / 1000))).toEqual([1]);
  });

  it('ends at the deadline, which all requests share', async () => {
    const { state, ask } = setUp(Number.POSITIVE_INFINITY);
    expect([await ask(), await ask()]).toEqual([busy, busy]);
    expect(Math.floor(state.nowMs / 1000)).toBe(60);
  });

  it('ends at the limit of the request, and when the operator interrupts', async () => {
    const { state, ask } = setUp(8000);
    expect([await ask(0), state.nowMs]).toEqual([busy, 0]);
    state.stop.abort();
    expect([await ask(), state.nowMs]).toEqual([busy, 0]);
  });
});
