import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { VirtualClock } from '../../../src/core/virtual-clock.ts';
import { ScriptQueue } from '../../../src/node/sentinel/scripts.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { until } from '../../helpers/servers/servers.ts';

const folder = tempDir();

/** The PATH may have no `sleep`. */
const sleepLong = `exec '${process.execPath}' -e 'setTimeout(() => {}, 100_000)'`;

function script(name: string, text: string): string {
  writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`);
  chmodSync(join(folder, name), 0o755);
  return `./${name}`;
}

describe('scripts of a Sentinel', () => {
  let clock: VirtualClock;
  let queue: ScriptQueue;
  let events: string[];

  beforeEach(() => {
    clock = new VirtualClock();
    events = [];
    queue = new ScriptQueue({
      clock,
      folder: () => folder,
      maxRuntimeMs: () => 60_000,
      retryDelayMs: () => 30_000,
      event: (level, type, message) => {
        if (level === 'warning') events.push(`${type} ${message}`);
      },
    });
  });

  const untilNoneRuns = (): Promise<void> => until(() => queue.runningCount === 0, 'the script to end');

  it('get their arguments, and run in the folder of the Sentinel', async () => {
    queue.add(script('args', 'echo "$# $1 $2" > output'), ['+sdown', 'master m 127.0.0.1 1']);
    expect(queue.jobs).toHaveLength(1);
    queue.tick();
    await untilNoneRuns();
    expect(readFileSync(join(folder, 'output'), 'utf8')).toBe('2 +sdown master m 127.0.0.1 1\n');
    expect(queue.jobs).toEqual([]);
    expect(events).toEqual([]);
  });

  it('run again if they exit with code 1, each time after twice the delay', async () => {
    queue.add(script('retry', 'exit 1'), []);
    for (const delayMs of [0, 30_000, 60_000]) {
      clock.advance(delayMs - 1);
      queue.tick();
      if (delayMs > 0) expect(queue.runningCount).toBe(0);
      clock.advance(1);
      queue.tick();
      expect(queue.runningCount).toBe(1);
      await untilNoneRuns();
    }
    expect(queue.jobs).toMatchObject([{ tries: 3 }]);
  });

  it('are reported if they fail otherwise, or cannot be started', async () => {
    queue.add(script('fails', 'exit 3'), []);
    queue.add('./nosuch', []);
    queue.tick();
    queue.tick();
    await untilNoneRuns();
    expect(events.sort()).toEqual(['-script-error ./fails 0 3', '-script-error ./nosuch 0 2']);
    expect(queue.jobs).toEqual([]);
  });

  it('are killed after the time limit, and run again', async () => {
    queue.add(script('sleeps', sleepLong), []);
    queue.tick();
    clock.advance(60_000);
    queue.tick();
    expect(events).toEqual([]);
    clock.advance(1);
    queue.tick();
    await untilNoneRuns();
    expect(events).toEqual([expect.stringMatching(/^-script-timeout \.\/sleeps \d+$/)]);
    expect(queue.jobs).toMatchObject([{ tries: 1 }]);
  });

  it('run 16 at a time, and the oldest waiting ones of more than 256 are dropped', async () => {
    const path = script('sleeps', sleepLong);
    for (let i = 0; i < 300; i++) queue.add(path, [String(i)]);
    expect(queue.jobs).toHaveLength(256);
    expect(queue.jobs[0]?.argv).toEqual(['./sleeps', '44']);
    for (let i = 0; i < 20; i++) queue.tick();
    expect(queue.runningCount).toBe(16);
    for (const { process } of queue.jobs) process?.kill('SIGKILL');
    await untilNoneRuns();
  });
});
