/** What restore and verify make of files that are not one whole backup, of rejected values and of another clock. */

import {
  appendFileSync,
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { type Clock, systemClock } from '../../src/core/clock.ts';
import { rendered } from '../../src/core/render.ts';
import type { TribEvent } from '../../src/events/events.ts';
import { backup } from '../../src/operations/backup/run.ts';
import { type RestoreOptions, restore } from '../../src/operations/restore/run.ts';
import { type VerifyOptions, verify } from '../../src/operations/verify/run.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { withChecksum } from '../helpers/data/rdb-file.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { eventsOf, expectRejection } from '../helpers/programs/events-of.ts';
import { plain } from '../helpers/programs/plain.ts';
import { trib } from '../helpers/programs/run.ts';

let cluster: TestCluster;
let work: string;
let dir: string;
beforeAll(async () => {
  work = tempDir();
  cluster = await startCluster({ masters: 2 });
});
afterAll(() => cluster.stop());
beforeEach(async () => {
  dir = mkdtempSync(join(work, 'd'));
  await cluster.flush();
});

/** "b" and "c" are in the lower half of the slots, "a" and "d" in the upper half. */
async function contents(): Promise<Record<string, unknown>> {
  const keys = ['a', 'b', 'c', 'd'];
  const values = await Promise.all(keys.map((key) => cluster.masterOf(key).call('GET', key)));
  return Object.fromEntries(keys.flatMap((key, at) => (values[at] === null ? [] : [[key, values[at]]])));
}

async function outcomeOf(operation: AsyncIterable<TribEvent>) {
  const events = await eventsOf(operation);
  return {
    warnings: events.flatMap((event) => (event.type === 'note' ? [rendered(event.message)] : [])).join('\n'),
    result: events.find(({ type }) => ['keys-settled', 'verified', 'backup-made'].includes(type)),
  };
}
const restored = (options: Partial<RestoreOptions> = {}) =>
  outcomeOf(restore({ seeds: cluster.addresses, dir, ...options }));
const verified = (options: Partial<VerifyOptions> = {}) =>
  outcomeOf(verify({ seeds: cluster.addresses, source: { dir }, ...options }));

async function expectRefusal(text: string, code = 'unsafe'): Promise<void> {
  const error = { code, message: expect.stringContaining(text) };
  await expect(restored()).rejects.toMatchObject(error);
  await expect(verified()).rejects.toMatchObject(error);
  expect(await contents()).toEqual({});
}

const word = (text: string): string => String.fromCharCode(text.length) + text;
const string = (key: string, value: string): string => `\0${word(key)}${word(value)}`;
const aux = (name: string, value: string): string => `\xfa${word(name)}${word(value)}`;

/** A file without a checksum. */
function write(name: string, ...items: string[]): void {
  writeFileSync(join(dir, name), `REDIS0009${items.join('')}\xff${'\0'.repeat(8)}`, 'latin1');
}

const [lowId, highId] = ['1'.repeat(40), '2'.repeat(40)];
const [low, high] = [`redis-node-10.0.0.1-6379-${lowId}.rdb`, `redis-node-10.0.0.2-6379-${highId}.rdb`];

function writeNodes(ofLow: object = {}, ofHigh: object = {}): void {
  const node = { port: 6379, replicate: null };
  const nodes = [
    { ...node, name: lowId, host: '10.0.0.1', slots: [[0, 8190], [8191]], ...ofLow },
    { ...node, name: highId, host: '10.0.0.2', slots: [[8192, 16_383]], ...ofHigh },
    { ...node, name: '3'.repeat(40), host: '10.0.0.3', slots: [], replicate: lowId },
    { ...node, name: '4'.repeat(40), host: '10.0.0.4', slots: [] },
  ];
  writeFileSync(join(dir, 'nodes.json'), JSON.stringify(nodes));
}

describe('A backup of redis-cli', () => {
  beforeEach(() => {
    writeNodes();
    write(low, aux('ctime', '1700000000'), string('b', 'new'));
    write(high, aux('ctime', '1700000100'), string('a', 'new'));
  });
  const addStrays = (): void => write(high, string('a', 'new'), string('b', 'old'), string('c', 'deleted'));

  it('is restored and verified without the keys outside the slots of their file', async () => {
    addStrays();
    const warnings = expect.stringContaining(`Left out: 2 keys in ${high}`);
    expect(await restored({ replace: true })).toMatchObject({
      warnings,
      result: { written: 2, strayKeys: 2 },
    });
    expect(await contents()).toEqual({ a: 'new', b: 'new' });
    expect(await verified()).toMatchObject({
      warnings,
      result: { keys: 2, differenceCount: 0, strayKeys: 2 },
    });
    await cluster.masterOf('c').call('SET', 'c', 'deleted');
    expect((await verified()).result).toMatchObject({ differences: [{ name: 'c', kind: 'extra' }] });
  });

  it.each<[string, string[], string]>([
    [
      'keys of slots that are empty in the file of their owner',
      [string('a', 'new'), ...[1, 2, 3, 4].map((n) => string(`{c}${n}`, 'moved'))],
      `${high} has 4 keys of slots ${keySlot('c')}`,
    ],
    ['only keys outside its slots', [string('b', 'other')], `All keys of ${high} are outside its slots`],
  ])('needs --partial if a file has %s', async (_, items, text) => {
    write(high, ...items);
    await expectRefusal(text);
    await expect(restored({ dir: join(dir, high) })).rejects.toThrow(text);
    expect((await restored({ partial: true })).warnings).toContain(text);
    expect((await verified({ partial: true })).result).toMatchObject({ differenceCount: 0 });
  });

  it('is restored with the keys of moved slots once nodes.json is gone', async () => {
    write(high, string('c', 'moved'));
    await expect(restored()).rejects.toMatchObject({ hint: expect.stringContaining('move nodes.json out') });
    rmSync(join(dir, 'nodes.json'));
    await restored();
    expect(await contents()).toEqual({ b: 'new', c: 'moved' });
  });

  it('leaves them out of a file that is named alone', async () => {
    addStrays();
    expect((await restored({ dir: join(dir, high) })).warnings).toContain('with slots 8192-16383');
    expect(await contents()).toEqual({ a: 'new' });
  });

  it.each(['the plan', 'the folder'])('leaves them out in trib apply, by the slots in %s', async (place) => {
    addStrays();
    const [file, { host, port }] = [join(dir, 'plan.json'), cluster.masterOf('a')];
    expect((await trib(['restore', dir, `${host}:${port}`, '--dry-run', '--plan', file])).code).toBe(0);
    const withoutSlots = (name: string, value: unknown): unknown => (name === 'slots' ? undefined : value);
    if (place === 'the plan') rmSync(join(dir, 'nodes.json'));
    else writeFileSync(file, JSON.stringify(JSON.parse(readFileSync(file, 'utf8'), withoutSlots)));
    expect((await trib(['apply', file, '--yes'])).code).toBe(0);
    expect(await contents()).toEqual({ a: 'new', b: 'new' });
  });

  it.each<[string, () => void, string]>([
    [
      'a missing file',
      () => rmSync(join(dir, high)),
      `lacks ${high}, the file of 10.0.0.2:6379 with slots 8192-16383`,
    ],
    ['unassigned slots', () => writeNodes({}, { slots: [[8192, 9000]] }), 'no file for slots 9001-16383'],
  ])('with %s needs --partial', async (_, spoil, text) => {
    spoil();
    await expectRefusal(text);
    expect((await restored({ partial: true })).warnings).toContain(text);
    expect(await contents()).toEqual({ b: 'new' });
    expect(plain(await verified({ partial: true }))).toMatchObject({
      warnings: expect.stringContaining(text),
      result: { differenceCount: 0 },
    });
  });

  it('with an open slot needs --partial, which takes its keys from both ends unless both have one', async () => {
    writeNodes({ migrating: { [keySlot('c')]: highId } });
    write(high, string('c', 'moved'));
    await expectRefusal(`Slots ${keySlot('c')} were moving`);
    await restored({ partial: true });
    expect(await contents()).toEqual({ b: 'new', c: 'moved' });
    write(low, string('c', 'other'));
    await expect(restored({ partial: true, replace: true })).rejects.toThrow('both have the key "c"');
  });

  it.each<[string, () => void, string, string?]>([
    ['a file of another node', () => write(low.replaceAll('111', '555')), 'is not a file of the backup'],
    ['a second file of a node', () => write(low.replace('6379', '7000')), `7000-${lowId}.rdb in`],
    ['two owners of a slot', () => writeNodes({ slots: [[0, 8192]] }), 'gives slot 8192 to both'],
    ['a file of the day before', () => write(low, aux('ctime', '1699913700')), 'were saved 24 h apart'],
    ['a damaged nodes.json', () => writeNodes({ slots: [[0, 16_384]] }), 'nodes.json is damaged', 'usage'],
  ])('with %s is refused', async (_, spoil, text, code) => {
    spoil();
    await expectRefusal(text, code);
    await expect(restored({ partial: true })).rejects.toThrow(text);
  });

  it('without nodes.json is refused if two files have keys of one slot', async () => {
    rmSync(join(dir, 'nodes.json'));
    write(high, string('{b}deleted', 'old'));
    await expectRefusal(`both have keys of slot ${keySlot('b')}`);
  });
});

describe('A backup of trib', () => {
  const saved = () => outcomeOf(backup({ seeds: cluster.addresses, dir }));

  it('counts the keys that an abandoned move has left, and is restored without them', async () => {
    const [owner, other] = [cluster.masterOf('a'), cluster.masterOf('b')];
    await owner.call('SET', 'a', 'old');
    await other.call('CLUSTER', 'SETSLOT', keySlot('a'), 'IMPORTING', owner.id);
    await owner.call('MIGRATE', other.host, other.port, 'a', 0, 5000, 'COPY');
    await other.call('CLUSTER', 'SETSLOT', keySlot('a'), 'STABLE');
    await owner.call('SET', 'a', 'new');
    expect((await saved()).warnings).toContain(`:${other.port} has 1 key of slots that it does not own`);
    await cluster.flush();
    expect((await restored()).result).toMatchObject({ written: 1, strayKeys: 1 });
    expect(await contents()).toEqual({ a: 'new' });
  });

  it('with --partial says that a slot has changed its owner meanwhile', async () => {
    const [owner, other] = [cluster.masterOf('a'), cluster.masterOf('b')];
    const notes: string[] = [];
    for await (const event of backup({ seeds: cluster.addresses, dir, partial: true })) {
      if (event.type === 'checked') await (await cluster.openSlot('a', other)).finish();
      if (event.type === 'note') notes.push(rendered(event.message));
    }
    await (await cluster.openSlot('a', owner)).finish();
    expect(notes).toEqual(['Slots changed owners during the backup, so keys may be missing.']);
  });

  it('is refused with a file too many or too few', async () => {
    await saved();
    const [name = ''] = readdirSync(dir).filter((each) => each.endsWith('.rdb'));
    cpSync(join(dir, name), join(dir, 'older.rdb'));
    await expectRefusal('is not a file of the backup that backup.json describes');
    for (const each of [name, 'older.rdb']) rmSync(join(dir, each));
    await expectRefusal(`lacks ${name}`, 'failed');
  });

  it.each([-60_000, 7_200_000])(
    'is restored twice and verified by a clock that is %i ms off',
    async (offMs) => {
      const clock: Clock = { ...systemClock, nowMs: () => systemClock.nowMs() + offMs };
      await cluster.masterOf('a').call('SET', 'a', 'v', 'EX', 3600);
      await saved();
      await cluster.flush();
      expect((await verified({ clock })).result).toMatchObject({ differences: [{ kind: 'missing' }] });
      expect((await restored({ clock })).result).toMatchObject({ written: 1, expired: 0 });
      expect((await restored({ clock })).result).toMatchObject({ already: 1, differing: [] });
      await cluster.masterOf('a').call('EXPIRE', 'a', 3540);
      await expect(restored({ clock })).rejects.toThrow('another value or time to live');
    },
  );
});

describe('Files without a description', () => {
  it('are restored with a warning if no key is in two of them', async () => {
    write('1.rdb', string('a', '1'));
    write('2.rdb', string('{a}2', '2'), string('b', '2'));
    expect((await restored()).warnings).toContain('cannot tell whether a file is missing');
    expect(await contents()).toEqual({ a: '1', b: '2' });
  });

  it('are refused if one is, until a file is named', async () => {
    const many = Array.from({ length: 3000 }, (_, n) => string(`k${n}`, 'v'));
    write('dump-old.rdb', string('a', 'same'), ...many);
    write('dump.rdb', string('a', 'same'));
    await expectRefusal('dump-old.rdb and dump.rdb both have the key "a"');
    expect(await restored({ dir: join(dir, 'dump.rdb') })).toMatchObject({
      warnings: '',
      result: { written: 1 },
    });
  });

  it('are refused if they have the same replication ID', async () => {
    write('1.rdb', aux('repl-id', lowId), string('a', 'deleted'));
    write('2.rdb', aux('repl-id', lowId), string('b', '2'));
    await expectRefusal('snapshots of the same server');
  });

  it('may end with the mark of a diskless transfer, but with nothing else', async () => {
    const mark = '0123456789abcdef'.repeat(3).slice(0, 40);
    write('dump.rdb', string('a', '1'));
    appendFileSync(join(dir, 'dump.rdb'), mark.slice(1));
    await expectRefusal('cut short or damaged', 'failed');
    appendFileSync(join(dir, 'dump.rdb'), 'f');
    await restored();
    expect((await verified()).result).toMatchObject({ keys: 1, differenceCount: 0 });
  });
});

describe('A file with bytes after its checksum', () => {
  function summed(...items: string[]): string {
    const body = `REDIS0009${items.join('')}\xff`;
    return withChecksum(Buffer.from(body, 'latin1')).latin1Slice();
  }
  const newer = summed(string('a', 'new'));
  const rest = summed(string('a', 'old'), string('b', 'old'), string('c', 'old')).slice(newer.length);
  const restWithoutSum = rest.slice(0, -8) + '\0'.repeat(8);
  const put = (bytes: string): void => writeFileSync(join(dir, 'dump.rdb'), bytes, 'latin1');

  it.each([rest, restWithoutSum, 'x'])('is read up to there, with a warning (%#)', async (bytes) => {
    put(newer + bytes);
    const warnings = expect.stringContaining(`Ignored: ${bytes.length} byte`);
    expect(await restored()).toMatchObject({ warnings, result: { written: 1 } });
    expect(await verified()).toMatchObject({ warnings, result: { keys: 1, differenceCount: 0 } });
  });

  it.each([
    ['damage', newer.replace('new', 'now') + rest, 'checksum is wrong', 'failed'],
    [
      'damage and zeros at the end',
      newer.replace('new', 'now') + restWithoutSum,
      'checksum is wrong',
      'failed',
    ],
    ['a cut', newer.slice(0, -3) + rest, 'checksum is wrong', 'failed'],
    ['another file', newer + summed(string('b', '2')), 'another RDB file follows', 'failed'],
    ['a mark and another file', newer + lowId + newer, 'another RDB file follows', 'failed'],
    ['commands', `${newer}*2\r\n$3\r\nDEL\r\n$1\r\na\r\n`, 'append only file', 'unsafe'],
  ])('is refused with %s', async (_, bytes, text, code) => {
    put(bytes);
    await expectRefusal(text, code);
  });
});

it('Keys that a clock far ahead lets expire are missing beside a live source, and not compared with files', async () => {
  await using ahead = await startCluster({ masters: 1, clock: 'manual' });
  await ahead.advance(300_000);
  await cluster.masterOf('a').call('SET', 'a', 'v', 'EX', 240);
  await cluster.masterOf('b').call('SET', 'b', 'v');
  await outcomeOf(backup({ seeds: cluster.addresses, dir }));
  const seeds = ahead.addresses;
  const warnings = expect.stringContaining('5 min ahead of that of this machine');
  expect(await restored({ seeds })).toMatchObject({ warnings, result: { written: 1, expired: 1 } });
  expect(await verified({ seeds })).toMatchObject({
    warnings,
    result: { keys: 1, expiredKeys: 1, differenceCount: 0 },
  });
  expect(await verified({ seeds, source: cluster.addresses, maxLagMs: 0 })).toMatchObject({
    warnings: expect.stringContaining('keys expire 5 min earlier on the target'),
    result: { differences: [{ name: 'a', kind: 'missing' }] },
  });
});

it('A value that the cluster rejects is named in each run, and all others are restored', async () => {
  const many = Array.from({ length: 5000 }, (_, n) => string(`k${n}`, 'v'));
  const setWithMemberTwice = `\x02${word('bad')}\x02${word('m')}${word('m')}`;
  write('dump.rdb', setWithMemberTwice, ...many, string('a', 'last'));
  for (const _ of ['first', 'again']) {
    await expectRejection(
      restored(),
      'failed',
      /1 key\(s\) have a value that the cluster rejects.*\n +- bad: ERR Bad data/,
    );
    const sizes = await Promise.all(cluster.masters.map((master) => master.call('DBSIZE')));
    expect(Number(sizes[0]) + Number(sizes[1])).toBe(5001);
  }
});
