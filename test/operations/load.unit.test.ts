/** The arithmetic of top, slowlog, clients and keys --hottest, and the replies of releases that tests cannot run. */

import { describe, expect, it } from 'vitest';
import type { Session } from '../../src/cli/session.ts';
import { ReplyError } from '../../src/client/command.ts';
import type { NodeClient } from '../../src/client/node-client.ts';
import { rendered } from '../../src/core/render.ts';
import { groupsOf, sharesOf, withoutOwn } from '../../src/operations/clients/groups.ts';
import { clientsLines } from '../../src/operations/clients/lines.ts';
import { stuckReaders } from '../../src/operations/clients/stuck.ts';
import { askHotkeys, readTrackedKeys } from '../../src/operations/keys/hottest/hotkeys.ts';
import { bytesBetween } from '../../src/operations/keys/hottest/large-commands.ts';
import { chooseMethod } from '../../src/operations/keys/hottest/method.ts';
import { warningsAbout } from '../../src/operations/keys/hottest/run.ts';
import { hottestLines } from '../../src/operations/keys/lines.ts';
import { slowlogLines } from '../../src/operations/slowlog/lines.ts';
import { SlowCommands } from '../../src/operations/slowlog/merge.ts';
import { topLines } from '../../src/operations/top/lines.ts';
import { caveatsOf, rankLoad, ratesBetween } from '../../src/operations/top/rates.ts';
import type { KeyReport } from '../../src/plan/key-reports.ts';
import { parseClients } from '../../src/protocol/text/client-list.ts';
import { parseCommandLog } from '../../src/protocol/text/command-log.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';
import { plain } from '../helpers/programs/plain.ts';

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));
const asReply = (value: unknown): unknown =>
  Array.isArray(value) ? value.map(asReply) : typeof value === 'string' ? Buffer.from(value) : value;
const positions = new Map([
  ['hgetall', { first: 1, last: 1, step: 1 }],
  ['mget', { first: 1, last: -1, step: 1 }],
]);
/** With the seventh field of Redis 8.10. */
const logged = (id: number, amount: number, ...args: string[]) =>
  parseCommandLog(asReply([[id, 0, amount, args, '10.0.0.9:5000', 'shop', args.length]]));

describe('top', () => {
  type Counts = Record<string, [calls: number, usec: number]>;
  const info = (counts: Counts) =>
    new Map(
      Object.entries(counts).map(([name, [calls, usec]]) => [
        `cmdstat_${name}`,
        `calls=${calls},usec=${usec}`,
      ]),
    );
  const measured = (node: string, counts: Counts) => ({
    node,
    role: 'master' as const,
    ...ratesBetween(info({ info: [1, 50] }), info({ info: [2, 90_000], ...counts }), 2),
  });

  it('lists neither its own reading nor heartbeats', () => {
    expect(measured('a', {})).toMatchObject({ callsPerSecond: 0, commands: [] });
    expect(rankLoad([measured('a', { replconf: [4, 20], ping: [1, 1] })]).commands).toEqual([]);
  });

  it('puts one saturated node above a hundred that add up to more', () => {
    const nodes = [
      ...times(100, (index) => measured(`n${index}`, { get: [9000, 1e5] })),
      measured('a', { keys: [2, 1.8e6] }),
    ];
    expect(rankLoad(nodes).commands).toMatchObject([
      { command: 'KEYS', node: 'a', timePercent: 90, callsPerSecond: 1, nodeCount: 1 },
      { command: 'GET', timePercent: 5, nodeCount: 100 },
    ]);
  });

  it('counts a transaction once, and says that a script counts twice', () => {
    const { commands } = measured('a', { exec: [50, 900], evalsha: [50, 800], get: [50, 700] });
    expect(commands.map(({ command }) => command)).toEqual(['EVALSHA', 'GET']);
    expect(caveatsOf(commands)).toEqual([expect.stringContaining('script')]);
  });
});

describe('clients', () => {
  const connections = (count: number, host: string, name: string) =>
    `id=1 addr=${host}:1 name=${name} cmd=get\n`.repeat(count);
  const report = (...lines: string[]) =>
    groupsOf(sharesOf(parseClients(lines.join('')), { node: 'a', maxClients: 1000, memoryBytes: 1e9 }));
  const pods = times(40, (index) => connections(9, `10.0.1.${index}`, `web-${index}`));

  it('names a client with unread replies that the server does not count', () => {
    const listed = parseClients(
      [
        'id=5 idle=1 events=rw',
        'id=6 idle=0 events=rw',
        'id=7 idle=9 events=r',
        'id=8 idle=9 events=rw flags=S',
      ]
        .map((line) => `${line} cmd=get`)
        .join('\n'),
    );
    const named = (info: string) =>
      stuckReaders(listed, { address: { host: 'a', port: 1 } }, parseInfo(info))
        .map(rendered)
        .join()
        .match(/(?<=kill id )\d/g);
    expect(named('redis_version:8.6.0')).toEqual(['5']);
    expect(named('redis_version:8.6.0\nused_memory:99\nmaxmemory:100')).toEqual(['5', '6']);
    expect(named('redis_version:8.8.0')).toBeNull();
  });

  it('leaves out its own connection without CLIENT ID', () => {
    const listed = parseClients('id=1 idle=0 cmd=client|list\nid=2 idle=0 cmd=get');
    expect(withoutOwn(listed, new ReplyError('NOPERM'))).toMatchObject([{ id: '2' }]);
  });

  it('adds up pods that leak together', () => {
    const { groups, sums } = report(...pods, connections(20, '10.0.2.1', 'orders'));
    expect(sums).toMatchObject([
      { name: 'web-<n>', connections: 360, hosts: { length: 40 } },
      { name: 'orders' },
    ]);
    expect(groups).toHaveLength(41);
  });

  it('does not hide one leaking pod among its healthy peers', () => {
    expect(report(...pods, connections(500, '10.0.2.1', 'web-77')).sums).toMatchObject([
      { name: 'web-77', hosts: ['10.0.2.1'] },
      { connections: 360 },
    ]);
  });
});

it('slowlog adds up keys that differ in a number, and takes no placeholder for a key', () => {
  const merged = new SlowCommands(positions, false);
  const entries = [
    ...times(60, (index) => logged(index, 20_000, 'HGETALL', `cart:${index}`)),
    logged(60, 90_000, 'EVAL', 'return 1', '2', '... (2 more arguments)'),
  ];
  for (const entry of entries.flat()) merged.add('a', { ...entry, agoSeconds: 1 });
  expect(merged.report.sums).toMatchObject([
    { key: 'cart:<n>', keyCount: 60, count: 60, totalMs: 1200, longestMs: 20, clients: ['10.0.0.9/shop'] },
    { command: 'EVAL', key: null },
  ]);
  expect(merged.report.commands).toHaveLength(61);
});

describe('keys --hottest on Valkey', () => {
  const valkey = (topK: string, ...entries: unknown[]) =>
    ({
      pipeline: async (commands: string[][]) =>
        commands.map(([name, , setting]) => asReply(name === 'CONFIG' ? [setting, topK] : entries)),
      callOrFail: async () => asReply(entries),
    }) as unknown as NodeClient;

  it('reads the HOTKEYS of 9.2, and distinguishes idle from off', async () => {
    const busy = valkey('16', ['key', 'a', 'db', 2, 'qps', 900]);
    expect(await Promise.all([busy, valkey('16'), valkey('0')].map(askHotkeys))).toEqual([
      'tracking',
      'tracking',
      'off',
    ]);
    expect(await readTrackedKeys(busy)).toEqual([{ key: 'a', db: 2, heat: 900 }]);
  });

  it('counts the entries that a log has dropped, and no old ones', () => {
    const old = logged(7, 1e9, 'HGETALL', 'old');
    const after = { logs: [old, logged(107, 1000, 'MGET', 'a', 'b')], atMs: 2000 };
    expect(Object.fromEntries(bytesBetween({ logs: [old, old], atMs: 0 }, after, positions))).toEqual({
      a: 25_000,
      b: 25_000,
    });
  });
});

it.each([topLines, slowlogLines, clientsLines, hottestLines])(
  '%o claims nothing about a node that was not read',
  (linesOf) => {
    const node = {
      node: 'a',
      role: 'master',
      cpuPercent: 0,
      callsPerSecond: 0,
      connectionsPerSecond: 0,
      commands: [],
    };
    const report = { commands: [], sums: [], nodes: [node], unavailable: [{ node: 'b', reason: '' }] };
    expect(linesOf(report as never, { isTerminal: false } as never)[0]).toBe(
      'No rows to show, but 1 node could not be read.',
    );
  },
);

it('keys --hottest names the right that it lacks', async () => {
  const client = { pipeline: async () => [new ReplyError('NOPERM')], info: async () => new Map() };
  const master = { address: { host: 'a', port: 1 }, view: {} };
  expect(plain((await chooseMethod({ at: () => client } as never, [master as never])).obstacle)).toContain(
    '+hotkeys',
  );
});

it('keys --hottest does not call a master left out whose key it shows', () => {
  const unavailable = ['a', 'b'].map((node) => ({ node, reason: 'Why.' }));
  expect(plain(warningsAbout(unavailable, [{ master: 'a' }] as never))).toMatchObject([
    { message: 'The keys of a are ranked only by bytes. Why.' },
    { message: 'b is left out. Why.' },
  ]);
});

it('A pipe gets the table of the traffic from keys --hottest only if the servers count nothing else', () => {
  const heaviest = [{ key: 'k', bytesPerSecond: 9, slot: 1, master: 'a:1' }];
  const hottest = [{ key: 'k', heat: 9, database: 0, slot: 1, master: 'a:1' }];
  const report = { method: 'hotkeys', hottest, heaviest } as unknown as KeyReport;
  expect(hottestLines(report, { isTerminal: false } as Session)).toHaveLength(2);
  expect(hottestLines({ heaviest } as unknown as KeyReport, { isTerminal: false } as Session)).toEqual([
    expect.stringContaining('BYTES/S'),
    expect.stringMatching(/ k$/),
  ]);
});
