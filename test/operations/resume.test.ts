import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { fillSlots } from '../helpers/data/filled-slots.ts';
import { type Ran, redisCli, trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { type LiveCluster, slotCountsOf, startCluster } from '../helpers/servers/clusters.ts';
import { describeOnRedis7, needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';

describeOnRedis7('trib resume', (redis7) => {
  let live: LiveCluster;
  let seed: string;
  let dir: string;
  beforeAll(async () => {
    live = await startCluster(3, redis7);
    seed = live.addresses[0] ?? '';
    await fillSlots(live, 300, 10);
  });
  afterAll(() => live?.stop());
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'trib-resume-'));
  });
  afterEach(() => rmSync(dir, { recursive: true, force: true }));

  const run = (...words: string[]): Promise<Ran> => trib(words, { env: { XDG_STATE_HOME: dir } });
  const plans = (): string[] => readdirSync(join(dir, 'trib')).sort();
  const reshardWords = (from: number, to: number, slots: number): string[] => [
    ...['reshard', seed, '--from', live.idOf(from), '--to', live.idOf(to), '--slots', String(slots)],
    ...['--engine', 'migrate', '--yes'],
  ];

  /** Starts a reshard and interrupts it after the first keys have moved. */
  const interrupt = async (from: number, to: number, slots: number): Promise<void> => {
    const words = [...reshardWords(from, to, slots), '--rate', '300'];
    const program = startTrib(words, { env: { XDG_STATE_HOME: dir } });
    await until(async () => {
      const { jobs } = JSON.parse((await run('pace', seed, '--json')).stdout);
      return jobs[0]?.keys.done > 0 || program.hasEnded;
    }, 'keys to be moved');
    program.signal('SIGINT');
    expect((await program.ended).code).toBe(130);
  };

  const moveWithRedisCli = async (from: number, to: number, slots: number): Promise<void> => {
    const ends = ['--cluster-from', live.idOf(from), '--cluster-to', live.idOf(to)];
    const words = ['--cluster', 'reshard', seed, ...ends, '--cluster-slots', String(slots), '--cluster-yes'];
    expect((await redisCli(words)).code).toBe(0);
  };

  /** Moves the slots back that the second master has received. */
  const bringBack = async (): Promise<void> => {
    const [, slots = 0] = await slotCountsOf(live);
    expect((await run(...reshardWords(1, 0, slots - 5462))).code).toBe(0);
  };

  it('removes plans that are done or replaced by a newer one', needs('redis-cli'), async () => {
    await interrupt(0, 1, 150);
    const [first] = plans();
    // The same command again moves the remaining slots and more.
    await interrupt(0, 1, 150);
    expect(plans()).toHaveLength(1);
    expect(plans()).not.toContain(first);
    await moveWithRedisCli(0, 1, 150);
    const nothing = await run('resume', seed, '--yes');
    expect([nothing.code, nothing.stderr]).toEqual([
      2,
      expect.stringMatching(
        /^There is nothing to resume\.\nRemoved a plan that is already done: reshard, started /,
      ),
    ]);
    expect(plans()).toEqual([]);
    await bringBack();
  });

  it(
    '--yes refuses an old plan, and one after which other slots have moved',
    needs('redis-cli'),
    async () => {
      await interrupt(0, 1, 100);
      const [name = ''] = plans();
      const old = name.replace(/^\d{4}/, (year) => String(Number(year) - 1));
      renameSync(join(dir, 'trib', name), join(dir, 'trib', old));
      const refused = await run('resume', seed, '--yes');
      expect([refused.code, refused.stderr]).toEqual([
        5,
        expect.stringMatching(
          /^Reshard, started .* \(365 days ago\): \d+ of 100 slots left, and that is too long ago/,
        ),
      ]);
      renameSync(join(dir, 'trib', old), join(dir, 'trib', name));
      await moveWithRedisCli(2, 0, 3);
      const changed = await run('resume', seed, '--yes');
      expect([changed.code, changed.stderr]).toEqual([
        5,
        expect.stringContaining('other slots have changed'),
      ]);
      const command = /^ {2}trib (apply .*)$/m.exec(changed.stderr)?.[1] ?? '';
      const applied = await run(...command.split(' '));
      expect([applied.code, applied.stderr, plans()]).toEqual([0, '', []]);
      await bringBack();
    },
  );

  it('shows only the slots that are left', async () => {
    const file = join(dir, 'plan.json');
    await run(...reshardWords(0, 1, 20), '--dry-run', '--plan', file);
    await run(...reshardWords(0, 1, 15));
    const { code, stdout } = await run('apply', file, '-y');
    expect([code, stdout.match(/\b\d+-19\b/g)]).toEqual([0, ['15-19', '15-19']]);
    await bringBack();
  });

  it('lists several plans in a script, with their start and what is left', async () => {
    mkdirSync(join(dir, 'trib'));
    const nobody = 999_999_999;
    for (const from of [0, 2]) {
      const file = join(dir, 'trib', `2026-01-0${from + 1}T10-00-00-000Z.${nobody}.1.reshard.json`);
      expect((await run(...reshardWords(from, 1, 20), '--dry-run', '--plan', file)).code).toBe(0);
    }
    for (const words of [['resume', seed], ['resume']]) {
      const listed = await run(...words);
      expect([listed.code, listed.stderr]).toEqual([2, expect.stringMatching(/^2 plans are unfinished/)]);
      expect(
        listed.stderr.match(/trib apply .*\n.*started 2026-01-0[13] .*: 20 of 20 slots left/g),
      ).toHaveLength(2);
    }
    expect((await run('apply', join(dir, 'trib', plans()[0] ?? ''), '--yes')).code).toBe(0);
    expect(plans()).toHaveLength(1);
    const [name] = plans();
    renameSync(
      join(dir, 'trib', name ?? ''),
      join(dir, 'trib', `${new Date().toISOString().replaceAll(/[:.]/g, '-')}.${nobody}.1.reshard.json`),
    );
    expect((await run('resume', seed, '--yes')).code).toBe(0);
    expect((await run(...reshardWords(1, 0, 20))).code).toBe(0);
    expect((await run(...reshardWords(1, 2, 20))).code).toBe(0);
    const abandoned = join(dir, 'trib', `2026-01-01T10-00-00-000Z.${nobody}.1.reshard.json`);
    expect((await run(...reshardWords(0, 1, 20), '--dry-run', '--plan', abandoned)).code).toBe(0);
    const forgotten = await run('resume', seed, '--forget', '--json');
    expect([forgotten.code, JSON.parse(forgotten.stdout)]).toEqual([0, { ok: true, deleted: ['reshard'] }]);
    expect(plans()).toEqual([]);
  });

  it.each<[string, (place: string) => string | undefined]>([
    ['a file', (place) => void writeFileSync(place, '')],
    ['a loop of links', (place) => void symlinkSync(place, place)],
    ['a broken link', (place) => void symlinkSync(`${place}-gone`, place)],
    ['a folder of the system', () => '/proc/self'],
  ])('%s as home: warns before the first change that the plan cannot be saved', async (_, make) => {
    const home = make(join(dir, 'home')) ?? join(dir, 'home');
    const env = { XDG_STATE_HOME: '', HOME: home };
    const moved = await trib(reshardWords(0, 1, 2), { env, timeoutMs: 30_000 });
    expect([moved.code, moved.stderr, moved.stdout]).toEqual([
      ...[0, ''],
      expect.stringMatching(/Cannot save the plan in .*--plan FILE[\s\S]*Moving slot/),
    ]);
    expect((await run(...reshardWords(1, 0, 2))).code).toBe(0);
  });

  it('works with line breaks in the path of the home folder, and leaves no partial files', async () => {
    const home = join(dir, 'a\nb');
    const folder = join(home, '.local/state/trib');
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'x.json.999999999.part'), '{');
    const env = { XDG_STATE_HOME: '', HOME: home };
    const moved = await trib(reshardWords(0, 1, 2), { env });
    expect([moved.code, moved.stderr, readdirSync(folder)]).toEqual([0, '', []]);
    expect((await run(...reshardWords(1, 0, 2))).code).toBe(0);
  });
});
