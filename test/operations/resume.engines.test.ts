import { mkdirSync, readdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { itOnPosix } from '../helpers/programs/posix.ts';
import { trib } from '../helpers/programs/run.ts';
import { describeOnRedis7, runsSlowTests } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';
import { bringBack, dir, plans, reshardWords, run, seed, useSetUp } from './resume.shared.ts';

simulated();

describeOnRedis7('trib resume', (redis7) => {
  useSetUp(redis7);

  it('shows only the slots that are left', async () => {
    const file = join(dir, 'plan.json');
    await run(...reshardWords(0, 1, 20), '--dry-run', '--plan', file);
    await run(...reshardWords(0, 1, 15));
    const { code, stdout } = await run('apply', file, '-y');
    expect([code, stdout.match(/\b\d+-19\b/g)]).toEqual([0, ['15-19', '15-19']]);
    await bringBack();
  });

  if (runsSlowTests(redis7.engine))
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
      expect([forgotten.code, JSON.parse(forgotten.stdout)]).toEqual([
        0,
        { ok: true, changed: true, deleted: ['reshard'] },
      ]);
      expect(plans()).toEqual([]);
    });

  if (runsSlowTests(redis7.engine))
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

  itOnPosix(
    'works with line breaks in the path of the home folder, and leaves no partial files',
    async () => {
      const home = join(dir, 'a\nb');
      const folder = join(home, '.local/state/trib');
      mkdirSync(folder, { recursive: true });
      writeFileSync(join(folder, 'x.json.999999999.part'), '{');
      const env = { XDG_STATE_HOME: '', HOME: home };
      const moved = await trib(reshardWords(0, 1, 2), { env });
      expect([moved.code, moved.stderr, readdirSync(folder)]).toEqual([0, '', []]);
      expect((await run(...reshardWords(1, 0, 2))).code).toBe(0);
    },
  );
});
