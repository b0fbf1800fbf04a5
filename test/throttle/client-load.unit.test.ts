import { describe, expect, it } from 'vitest';
import { Occupancy } from '../../src/client/occupancy.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';
import { trafficBetween, usageBetween } from '../../src/throttle/client-load.ts';

const line = (command: string, calls: number, usec = 0, rejected = 0): string =>
  `cmdstat_${command}:calls=${calls},usec=${usec},usec_per_call=1.00,rejected_calls=${rejected},failed_calls=0`;
const between = (before: string[], after: string[], ...own: string[]): number =>
  usageBetween(parseInfo(before.join('\r\n')), parseInfo(after.join('\r\n')), new Set(own)).othersMs;

describe('The time of other clients', () => {
  it('is that of their commands, and of reading and answering them', () => {
    expect(between([line('get', 100, 50)], [line('get', 200, 1050), line('eval', 1, 30_000)])).toBeCloseTo(
      2.11,
    );
  });

  it('is zero for a few short commands, and that of a long one is counted apart', () => {
    const after = parseInfo([line('publish', 3, 200), line('eval', 1, 10_100)].join('\n'));
    expect(usageBetween(new Map(), after, new Set())).toMatchObject({ othersMs: 0, slowMs: 10 });
  });

  it('includes redirections', () => {
    expect(between([line('get', 5)], [line('get', 5, 0, 300)])).toBeCloseTo(3);
  });

  it('leaves out MIGRATE, replication and monitoring', () => {
    const names = [
      'migrate',
      'restore-asking',
      'select',
      'cluster|setslot',
      'replconf',
      'info',
      'slowlog|get',
    ];
    expect(
      between(
        [],
        names.map((name) => line(name, 9999, 9999)),
      ),
    ).toBe(0);
  });

  it('leaves out a command of applications only while trib sends it too', () => {
    expect([between([], [line('pttl', 100)]), between([], [line('pttl', 100)], 'pttl')]).toEqual([1, 0]);
  });

  it('counts from zero after CONFIG RESETSTAT', () => {
    expect(between([line('get', 1_000_000)], [line('get', 100)])).toBe(1);
  });

  it('is known on servers that count no rejected calls', () => {
    expect(between([], ['cmdstat_get:calls=100,usec=1000,usec_per_call=10.00'])).toBe(2);
  });
});

describe('The time for which trib occupies a node', () => {
  it('shows in the statistics too', () => {
    const after = parseInfo([line('migrate', 100, 90_000), line('get', 100)].join('\r\n'));
    expect(usageBetween(new Map(), after, new Set())).toEqual({ ownMs: 91, othersMs: 1, slowMs: 0 });
  });

  it('is a part of its waits', () => {
    const occupancy = new Occupancy();
    occupancy.weight = 0.1;
    occupancy.addWork(0, 50);
    expect([occupancy.waitedMs, occupancy.totalMs]).toEqual([50, 5]);
  });

  it('leaves out the round trip, and counts requests that overlap once', () => {
    const occupancy = new Occupancy();
    occupancy.add(0, 30);
    occupancy.add(100, 135);
    occupancy.add(101, 140);
    expect([occupancy.roundTripMs, occupancy.totalMs]).toEqual([30, 10]);
  });

  it('includes the MIGRATE of a source, which does not shorten the round trip', () => {
    const occupancy = new Occupancy();
    occupancy.add(0, 30);
    occupancy.addWork(50, 53);
    expect([occupancy.roundTripMs, occupancy.totalMs]).toEqual([30, 3]);
  });
});

describe('The traffic of applications', () => {
  const before = [line('get', 5), line('mget', 5), 'errorstat_TRYAGAIN:count=2'];
  it.each([
    ['none', []],
    ['none', [line('ping', 9), line('scan', 1), line('migrate', 3), line('del', 1)]],
    ['single keys', [line('get', 6)]],
    ['single keys', [line('exists', 0, 0, 1)]],
    ['single keys', [line('evalsha', 1)]],
    ['several keys', [line('evalsha', 1), line('get', 6)]],
    ['several keys', ['cmdstat_exists:calls=1,usec=1,usec_per_call=1.00']],
    ['several keys', [line('mget', 6)]],
    ['several keys', [line('exists', 0, 0, 1), 'errorstat_TRYAGAIN:count=3']],
  ])('is "%s" after %j', (traffic, changes) => {
    const [earlier, later] = [parseInfo(before.join('\n')), parseInfo([...before, ...changes].join('\n'))];
    expect(trafficBetween(earlier, later, new Set(['del']))).toBe(traffic);
  });
});
