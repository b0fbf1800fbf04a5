import { describe, expect, it } from 'vitest';
import { changeFor } from '../../src/cli/process/pace-keys.ts';
import { systemClock } from '../../src/core/clock.ts';
import { notesForServers } from '../../src/jobs/job.ts';
import { answersPrefix, encodeMessage, parseAnswer, parseQuestion } from '../../src/jobs/messages.ts';
import { Pace, type PaceLimits } from '../../src/throttle/pace.ts';
import { simulated } from '../sim/world/vitest.ts';

const limits: PaceLimits = { paused: false, keysPerSecond: 500, maxPauseMs: 5, maxLoadPercent: 25 };

describe('Pace', () => {
  simulated();

  it('holds keys back while paused, until it continues or the operator interrupts', async () => {
    const pace = new Pace(undefined, systemClock);
    let changes = 0;
    pace.onChange = () => changes++;
    pace.change({ paused: true });
    const passed: string[] = [];
    const ending = new AbortController();
    const waiting = [
      pace.pass(1).then((wasPaused) => passed.push(`continued ${wasPaused}`)),
      pace.pass(1, ending.signal).then((wasPaused) => passed.push(`ended ${wasPaused}`)),
    ];
    ending.abort();
    await waiting[1];
    expect(passed).toEqual(['ended true']);
    pace.change({ paused: true });
    pace.change({ paused: false });
    await Promise.all(waiting);
    expect([passed, changes]).toEqual([['ended true', 'continued true'], 2]);
    expect(await pace.pass(1)).toBe(false);
  });

  it('applies a higher rate at once to waiting keys', async () => {
    const pace = new Pace(1, systemClock);
    await pace.pass(1000);
    const startMs = performance.now();
    const waiting = pace.pass(1);
    pace.change({ keysPerSecond: null });
    await waiting;
    expect(performance.now() - startMs).toBeLessThan(5000);
  });

  it.each<[string, Partial<PaceLimits>, object | undefined]>([
    ['p', {}, { paused: true }],
    [' ', { paused: true }, { paused: false }],
    ['+', {}, { keysPerSecond: 1000 }],
    ['+', { keysPerSecond: 1_000_000 }, { keysPerSecond: null }],
    ['+', { keysPerSecond: null }, { keysPerSecond: null }],
    ['-', {}, { keysPerSecond: 200 }],
    ['-', { keysPerSecond: null }, { keysPerSecond: 2000 }],
    ['-', { keysPerSecond: 1 }, { keysPerSecond: 1 }],
    ['>', {}, { maxPauseMs: 10 }],
    ['<', {}, { maxPauseMs: 2 }],
    ['<', { maxPauseMs: 1 }, { maxPauseMs: 1 }],
    ['x', {}, undefined],
  ])('changes its limits with key "%s" and %j by %j', (key, given, change) => {
    expect(changeFor(key, { ...limits, ...given }, 3000)).toEqual(change);
  });

  it('reports the limits that do not apply to atomic migrations', () => {
    expect(notesForServers({ keysPerSecond: 100 })).toEqual([
      expect.stringContaining('apply only to MIGRATE'),
    ]);
    expect(notesForServers({ paused: true })).toEqual([expect.stringContaining('no other is started')]);
    expect(notesForServers({ paused: false, keysPerSecond: null })).toEqual([]);
  });
});

describe('Messages between jobs', () => {
  const answerTo = `${answersPrefix}x`;

  it('preserve a question', () => {
    const question = { answerTo, change: { paused: true, keysPerSecond: null, maxPauseMs: 3 } };
    expect(parseQuestion(encodeMessage(question))).toEqual(question);
    expect(parseQuestion(encodeMessage({ answerTo }))).toEqual({ answerTo });
  });

  it.each([
    'x',
    'null',
    '[]',
    '{"v":2,"answerTo":"__trib__:answers:x"}',
    '{"v":1,"answerTo":"elsewhere"}',
    '{"v":1,"answerTo":"__trib__:answers:x","change":1}',
    '{"v":1,"answerTo":"__trib__:answers:x","change":{"keysPerSecond":0}}',
    '{"v":1,"answerTo":"__trib__:answers:x","change":{"maxPauseMs":1e9}}',
    '{"v":1,"answerTo":"__trib__:answers:x","change":{"paused":"yes"}}',
  ])('are ignored if they are %s', (text) => {
    expect(parseQuestion(text)).toBeUndefined();
    expect(parseAnswer(text)).toBeUndefined();
  });
});
