import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../../../../src/core/virtual-clock.ts';
import { ConfigStore } from '../../../../src/node/config/store.ts';
import { AofWriter } from '../../../../src/node/persistence/aof/writer.ts';
import { request } from '../../../../src/protocol/resp/encode.ts';
import { ModelDisk } from '../../../helpers/fakes/model-disk.ts';

const SELECT_0 = request(['SELECT', '0']);

/** A disk with short and failing writes, whose background syncs wait for `releaseSyncs`. */
class TroubledDisk extends ModelDisk {
  /** Free space; writes beyond it fail with ENOSPC. */
  roomBytes = Number.POSITIVE_INFINITY;
  syncFails = false;
  truncateFails = false;
  syncs = 0;
  holdsSyncs = false;
  /** Called by each write and sync, for example to advance the clock. */
  onWrite = (): void => {};
  onSync = (): void => {};
  #held: (() => void)[] = [];

  override write(file: number, bytes: Uint8Array): number {
    this.onWrite();
    if (this.roomBytes <= 0) throw Object.assign(new Error('full'), { code: 'ENOSPC' });
    const taken = bytes.subarray(0, this.roomBytes);
    this.roomBytes -= taken.length;
    return super.write(file, taken);
  }

  override sync(file: number): void {
    this.syncs++;
    this.onSync();
    if (this.syncFails) throw Object.assign(new Error('broken'), { code: 'EIO' });
    super.sync(file);
  }

  override async syncSoon(file: number): Promise<void> {
    if (this.holdsSyncs) await new Promise<void>((resolve) => this.#held.push(resolve));
    this.sync(file);
  }

  override truncate(file: number, sizeBytes: number): void {
    if (this.truncateFails) throw Object.assign(new Error('no'), { code: 'EIO' });
    super.truncate(file, sizeBytes);
  }

  releaseSyncs(): void {
    this.holdsSyncs = false;
    for (const resolve of this.#held) resolve();
    this.#held = [];
  }
}

function scene(appendfsync: string, directives: Readonly<Record<string, string>> = {}) {
  const disk = new TroubledDisk();
  const clock = new VirtualClock();
  const config = new ConfigStore();
  const log: string[] = [];
  const fatal: string[] = [];
  const waits: [event: string, microseconds: number][] = [];
  const busy = { snapshot: false };
  for (const [name, value] of Object.entries({ appendfsync, ...directives })) config.set(name, value);
  const writer = new AofWriter({
    replicationOffset: () => 0,
    onSynced: () => {},
    ...{ disk, clock, config },
    log: (_level, message) => log.push(message),
    snapshotRunning: () => busy.snapshot,
    fatal: (reason) => fatal.push(reason),
    addLatency: (event, microseconds) => waits.push([event, microseconds]),
  });
  writer.switchTo(disk.openNew('/aof'), 0);
  const text = (): string => disk.bytesOf('/aof').toString('latin1');
  /** Feeds a command of database 0, and flushes as a node does before it replies. */
  const write = (...argv: string[]): void => {
    writer.feed(0, argv);
    writer.flush();
  };
  /** Lets time pass until the next tick. */
  const tickAfter = (ms: number): void => {
    clock.advance(ms);
    writer.tick();
  };
  return { disk, clock, config, log, fatal, waits, busy, writer, text, write, tickAfter };
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('AofWriter', () => {
  it('reports the latency of writes and syncs, and of writes during a snapshot', () => {
    const { disk, clock, waits, busy, write } = scene('always');
    disk.onWrite = () => clock.advance(30);
    disk.onSync = () => clock.advance(50);
    write();
    expect(waits.splice(0)).toEqual([
      ['aof-write-alone', 30_000],
      ['aof-write', 30_000],
      ['aof-fsync-always', 50_000],
    ]);
    busy.snapshot = true;
    write('INCR', 'a');
    expect(waits[0]).toEqual(['aof-write-active-child', 30_000]);
  });

  it('reports the latency of writes during a sync', () => {
    const { writer, disk, clock, waits, write } = scene('everysec');
    disk.holdsSyncs = true;
    clock.advance(2000);
    write('INCR', 'a');
    writer.feed(0, ['INCR', 'a']);
    writer.flush(true);
    expect(waits.map(([event]) => event)).toEqual([
      'aof-write-alone',
      'aof-write',
      'aof-write-pending-fsync',
      'aof-write',
    ]);
    disk.releaseSyncs();
  });

  it('writes commands with SELECT and optional timestamps', () => {
    const { writer, clock, config, text } = scene('no');
    writer.feed(0, ['SET', 'a', '1']);
    writer.feed(0, ['SET', 'b', '\xff\0']);
    writer.feed(3, ['DEL', 'a']);
    writer.flush();
    config.set('aof-timestamp-enabled', 'yes');
    writer.feed(3, ['INCR', 'x']);
    writer.feed(3, ['INCR', 'x']);
    clock.advance(1000);
    writer.feed(3, ['INCR', 'x']);
    writer.flush();
    const incr = request(['INCR', 'x']);
    const seconds = Math.floor(clock.nowMs() / 1000);
    expect(text()).toBe(
      SELECT_0 +
        request(['SET', 'a', '1']) +
        request(['SET', 'b', '\xff\0']) +
        request(['SELECT', '3']) +
        request(['DEL', 'a']) +
        `#TS:${seconds - 1}\r\n${incr}${incr}#TS:${seconds}\r\n${incr}`,
    );
    expect(writer.sizeBytes).toBe(text().length);
    expect(writer.totalBytes).toBe(text().length);
  });

  it('writes at the end of the turn without an explicit flush', async () => {
    const { writer, text } = scene('no');
    writer.feed(0, ['SET', 'a', '1']);
    expect(text()).toBe('');
    await turn();
    expect(text()).toBe(SELECT_0 + request(['SET', 'a', '1']));
  });

  it('writes large values and many commands', () => {
    const { writer, text, write } = scene('no');
    const large = 'x'.repeat(3_000_000);
    writer.feed(0, ['SET', 'a', large]);
    for (let i = 0; i < 5000; i++) write('SET', `key:${i}`, String(i));
    expect(text().length).toBe(writer.sizeBytes);
    expect(text().endsWith(request(['SET', 'key:4999', '4999']))).toBe(true);
  });

  it('syncs before each reply with appendfsync always', () => {
    const { writer, disk, write } = scene('always');
    for (let i = 1; i <= 3; i++) {
      write('INCR', 'a');
      expect(disk.syncs).toBe(i);
    }
    writer.flush();
    expect(disk.syncs).toBe(3);
  });

  it('syncs once a second with everysec, and never with no', async () => {
    const { writer, disk, config, write, tickAfter } = scene('everysec');
    for (let i = 0; i < 10; i++) write('INCR', 'a');
    expect(disk.syncs).toBe(0);
    for (let i = 0; i < 30; i++) {
      tickAfter(100);
      await turn();
    }
    expect(disk.syncs).toBe(1);
    config.set('appendfsync', 'no');
    writer.feed(0, ['INCR', 'a']);
    tickAfter(5000);
    expect(disk.syncs).toBe(1);
    // Earlier writes are synced when the policy changes.
    config.set('appendfsync', 'always');
    writer.flush();
    expect(disk.syncs).toBe(2);
  });

  it('waits at most two seconds for a slow sync', async () => {
    const { writer, disk, log, text, write, tickAfter } = scene('everysec');
    disk.holdsSyncs = true;
    write('INCR', 'a');
    tickAfter(1100);
    expect(writer.pendingSyncs).toBe(1);
    const before = text();
    write('INCR', 'b');
    tickAfter(1900);
    expect(text()).toBe(before);
    expect(writer.waitingBytes).toBeGreaterThan(0);
    tickAfter(200);
    expect(text()).toBe(before + request(['INCR', 'b']));
    expect(writer.delayedSyncs).toBe(1);
    expect(log.join()).toContain('Asynchronous AOF fsync is taking too long');
    // If the sync ends in time, the buffer is written then.
    write('INCR', 'c');
    disk.releaseSyncs();
    await turn();
    expect(text()).toBe(before + request(['INCR', 'b']) + request(['INCR', 'c']));
    expect(writer.delayedSyncs).toBe(1);
  });

  it('does not sync during a snapshot with no-appendfsync-on-rewrite', () => {
    const { writer, disk, busy, write } = scene('always', { 'no-appendfsync-on-rewrite': 'yes' });
    busy.snapshot = true;
    write('INCR', 'a');
    expect(disk.syncs).toBe(0);
    busy.snapshot = false;
    writer.flush();
    expect(disk.syncs).toBe(1);
  });

  it('truncates a partial write, and recovers once there is space', () => {
    const { writer, disk, log, text, write, tickAfter } = scene('everysec');
    write('SET', 'a', '1');
    const before = text();
    disk.roomBytes = 10;
    write('SET', 'b', '2');
    expect(text()).toBe(before);
    expect(writer.error).toBe('No space left on device');
    expect(log.at(-1)).toContain('Short write while writing to the AOF file: (nwritten=10, expected=27)');
    disk.roomBytes = 0;
    tickAfter(1000);
    expect(writer.error).toBe('No space left on device');
    disk.roomBytes = Number.POSITIVE_INFINITY;
    writer.flush();
    // Retries every second, not with every reply.
    expect(writer.error).toBeDefined();
    tickAfter(1000);
    expect(writer.error).toBeUndefined();
    expect(log.at(-1)).toBe('AOF write error looks solved, Redis can write again.');
    expect(text()).toBe(before + request(['SET', 'b', '2']));
    expect(writer.sizeBytes).toBe(text().length);
  });

  it('continues after a partial write that it cannot truncate', () => {
    const { disk, text, write, tickAfter } = scene('no');
    disk.roomBytes = 10;
    disk.truncateFails = true;
    write('SET', 'b', '2');
    expect(text()).toHaveLength(10);
    disk.roomBytes = Number.POSITIVE_INFINITY;
    tickAfter(1000);
    expect(text()).toBe(SELECT_0 + request(['SET', 'b', '2']));
  });

  it('makes the node exit on write and sync errors with appendfsync always', () => {
    const full = scene('always');
    full.disk.roomBytes = 0;
    full.write('INCR', 'a');
    expect(full.fatal).toEqual([
      "Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...",
    ]);
    const broken = scene('always');
    broken.disk.syncFails = true;
    broken.write('INCR', 'a');
    broken.writer.flush();
    expect(broken.fatal).toEqual([
      "Can't persist AOF for fsync error when the AOF fsync policy is 'always': Input/output error. Exiting...",
    ]);
  });

  it('reports a failed background sync until one succeeds', async () => {
    const { writer, disk, log, write, tickAfter } = scene('everysec');
    disk.syncFails = true;
    write('INCR', 'a');
    for (let i = 0; i < 3; i++) {
      tickAfter(1000);
      await turn();
    }
    expect(writer.error).toBe('Input/output error');
    expect(log.filter((line) => line === 'Fail to fsync the AOF file: Input/output error')).toHaveLength(1);
    disk.syncFails = false;
    tickAfter(1000);
    await turn();
    expect(writer.error).toBeUndefined();
  });

  it('syncs and closes the old file when it switches to a new one', async () => {
    const { writer, disk } = scene('everysec');
    writer.feed(5, ['INCR', 'a']);
    writer.flush();
    writer.switchTo(disk.openNew('/next'), 0);
    writer.feed(5, ['INCR', 'a']);
    writer.flush();
    expect(disk.bytesOf('/next').toString()).toBe(request(['SELECT', '5']) + request(['INCR', 'a']));
    await writer.closed();
    expect(disk.openPaths).toEqual(['/next']);
    expect(disk.syncs).toBe(1);
    writer.stop();
    await writer.closed();
    expect(disk.openPaths).toEqual([]);
  });
});
