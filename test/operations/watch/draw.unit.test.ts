import stringWidth from 'fast-string-width';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { cut } from '../../../src/cli/views/cut.ts';
import { ShownNames } from '../../../src/cli/views/shown-names.ts';
import { plainPaint } from '../../../src/cli/views/style.ts';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import { advice } from '../../../src/core/advice.ts';
import { draw, type Frame } from '../../../src/operations/watch/draw.ts';
import type { Sample } from '../../../src/operations/watch/sampling/sample.ts';
import { nextState, type WatchState } from '../../../src/operations/watch/sampling/state.ts';
import { short } from '../../../src/operations/watch/text.ts';
import {
  clusterOf,
  idOf,
  type Member,
  threeAndThree,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';
import { sampleAt } from '../../helpers/fakes/watch-samples.ts';
import { wordsOfLine } from '../../helpers/programs/printed-commands.ts';

vi.stubEnv('TZ', 'UTC');
afterAll(() => {
  vi.unstubAllEnvs();
});

const size = (keys: number, megabytes: number) => ({
  keys,
  memoryBytes: megabytes * 1_000_000,
  maxMemoryBytes: 0,
});

/** A trib reshard from node 1 to 2, after node 6 has replaced node 3. */
function busyDay(): WatchState {
  const cluster = clusterOf(threeAndThree);
  const members: Member[] = [
    { number: 1, slots: `100-5460 [100->-${idOf(2)}]` },
    { number: 2, slots: '0-99 5461-10922' },
    { number: 6, slots: '10923-16383', epoch: 9 },
    { number: 3, flags: 'fail' },
    { number: 4, replicaOf: 1, epoch: 1 },
    { number: 5, replicaOf: 2, epoch: 2 },
  ];
  const now = topologyOf(
    members.filter(({ number }) => number !== 3).map(({ number }) => viewOf(number, members)),
    [
      {
        address: { host: '127.0.0.1', port: 7003 },
        reason: 'Cannot connect to 127.0.0.1:7003: connection refused.',
      },
    ],
  );
  const sizes = {
    ...{ 1: size(1_234_567, 812), 2: size(1_300_000, 900), 4: size(1_234_567, 811) },
    ...{ 5: size(1_300_000, 899), 6: size(999, 70) },
  };
  const pulses = { 1: { commands: 0, offset: 0 }, 4: { offset: 0 } };
  const samples: Sample[] = [
    sampleAt(0, cluster, { pulses, sizes }),
    sampleAt(4, cluster, { pulses: { 3: 'silent' }, sizes }),
    sampleAt(7, cluster, { pulses: { 3: 'silent', 6: { role: 'master' } }, sizes }),
    sampleAt(10, now, {
      sizes,
      findings: findProblems(now),
      pulses: {
        1: { commands: 123_456, offset: 9_000_000 },
        3: 'silent',
        4: { offset: 6_600_000 },
        6: { role: 'master' },
      },
      openSlots: [{ slot: 100, sourceId: idOf(1), targetId: idOf(2), keys: 240 }],
      jobs: [
        {
          ...{
            id: 'j',
            operation: 'reshard',
            startedAt: '2026-01-01T12:00:00.000Z',
            host: 'admin-1',
            pid: 4711,
          },
          slots: { done: 100, total: 1000 },
          keys: { done: 24_000, total: 240_000 },
          keysPerSecond: 2400,
          limits: { paused: false, keysPerSecond: 5000, maxPauseMs: 5, maxLoadPercent: 25 },
          givesWayOn: [{ host: '127.0.0.1', port: 7000 }],
        },
      ],
      hotSlots: [
        { slot: 12_182, cpu: 341_000, network: 1_200_000 },
        { slot: 77, cpu: 2500, network: 8800 },
      ],
    }),
  ];
  return samples.reduce<WatchState | undefined>(nextState, undefined) as WatchState;
}

/** 40 masters with a replica each. */
function manyNodes(): WatchState {
  const members = Array.from({ length: 40 }, (_, index): Member[] => [
    { number: index + 1, slots: `${index * 400}-${index === 39 ? 16_383 : index * 400 + 399}` },
    { number: index + 41, replicaOf: index + 1, epoch: index + 1 },
  ]).flat();
  return nextState(undefined, sampleAt(0, clusterOf(members)));
}

const frame = (width: number, height: number, scroll = 0): Frame => ({ width, height, scroll, isLive: true });

describe('the view of trib watch', () => {
  it.each([
    [80, 24],
    [120, 40],
    [97, 17],
    [60, 14],
    [40, 10],
  ])('matches the saved screen at %i x %i', async (width, height) => {
    const { lines } = draw(busyDay(), frame(width, height), plainPaint);
    expect(lines).toHaveLength(height);
    expect(lines.filter((line) => stringWidth(line) > width)).toEqual([]);
    const text = `${lines.map((line) => line.trimEnd()).join('\n')}\n`;
    await expect(text).toMatchFileSnapshot(`screens/busy-${width}x${height}.txt`);
  });

  it('scrolls if not all nodes fit', async () => {
    const top = draw(manyNodes(), frame(80, 24), plainPaint);
    await expect(`${top.lines.join('\n')}\n`).toMatchFileSnapshot('screens/many-80x24.txt');
    const bottom = draw(manyNodes(), frame(80, 24, top.maxScroll), plainPaint);
    expect(bottom.lines[1]).toMatch(/node \d+-80 of 80/);
    expect(draw(manyNodes(), frame(80, 24, 1000), plainPaint)).toEqual(bottom);
  });

  describe('explains the signs of its map', () => {
    const screen = (state: WatchState, height: number) =>
      draw(state, frame(80, height), plainPaint, new ShownNames()).lines.map((line) => line.trimEnd());

    it('below the map, or in the last line of a full screen', () => {
      expect(screen(busyDay(), 40).join('\n')).toMatch(/CC\n {7}\+ several masters, ! open slot\n/);
      const full = screen(manyNodes(), 24);
      expect(full).toHaveLength(24);
      expect(full.at(-1)).toBe('q: quit   ↑ ↓: scroll the nodes   map: + several masters');
    });

    it('only if the map has them', () => {
      const alone = nextState(undefined, sampleAt(0, clusterOf([{ number: 1, slots: '0-16383' }])));
      expect(screen(alone, 24).join('\n')).toMatch(/AA\n+q: quit$/);
    });
  });

  it('shows everything without a height limit', () => {
    const whole = { width: 80, height: Number.POSITIVE_INFINITY, scroll: 0, isLive: false };
    const { lines, maxScroll } = draw(manyNodes(), whole, plainPaint);
    expect(lines.filter((line) => /master {2}|replica {2}/.test(line))).toHaveLength(80);
    expect(maxScroll).toBe(0);
  });

  it.each([
    [1, 1],
    [2, 2],
    [10, 3],
    [300, 200],
  ])('fits into %i x %i', (width, height) => {
    const { lines } = draw(busyDay(), frame(width, height), plainPaint);
    expect(lines).toHaveLength(height);
    expect(lines.filter((line) => stringWidth(line) > width)).toEqual([]);
  });

  it('replaces control characters in texts of nodes', () => {
    const state = busyDay();
    const message = 'Node \u001b[2J\u0007 says 你好';
    const hostile = {
      ...state,
      findings: [{ ...state.findings[0], kind: 'failing', severity: 'error', message, nodes: [], slots: [] }],
    } as WatchState;
    const { lines } = draw(hostile, frame(80, 24), plainPaint);
    expect(lines.join('\n')).toContain('says 你好');
    expect(lines.join('')).not.toMatch(/\p{Cc}/u);
  });
});

describe('text', () => {
  it('is cut to the width of the terminal; wide characters count as two columns', () => {
    expect(cut('abcdef', 6)).toBe('abcdef');
    expect(cut('abcdefg', 6)).toBe('abcde…');
    expect(cut('你好世界', 5)).toBe('你好…');
    expect(cut('你好世界', 4)).toBe('你…');
  });

  it('shortens numbers', () => {
    expect([0, 999, 9999, 10_000, 123_456, 999_999, 1_500_000, 2e9].map(short)).toEqual([
      '0',
      '999',
      '9999',
      '10.0k',
      '123k',
      '1.0M',
      '1.5M',
      '2.0G',
    ]);
  });
});

it('keeps an advised command whole on a narrow terminal, and leaves it the rows that it takes', () => {
  const command = `trib fix 127.0.0.1:7001 --tls --cacert '/a  long/${'x'.repeat(40)}'`;
  const [finding] = findProblems(busyDay().topology).filter(({ severity }) => severity === 'error');
  const findings = [
    {
      ...finding,
      remedies: [{ action: 'run', text: 'Repair it', command: advice`${wordsOfLine(command)}` }],
    },
  ];
  const frame = { width: 40, height: 40, scroll: 0, isLive: true };
  const { lines } = draw({ ...busyDay(), findings } as WatchState, frame, plainPaint);
  expect(lines.map((line) => line.trim())).toContain(command);
  expect(lines.reduce((rows, line) => rows + Math.max(1, Math.ceil(stringWidth(line) / 40)), 0)).toBe(40);
});
