import { lstatSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { writePlan } from '../../../src/cli/files/plan-store.ts';
import { plainPlan } from '../../../src/plan/plan.ts';
import { parsePlan } from '../../../src/plan/plan-file.ts';
import { useTempDir } from '../../helpers/data/temp-dirs.ts';

const path = useTempDir();
const plan = plainPlan('fix', { host: '127.0.0.1', port: 7000 }, []);

it.each([true, false])(
  'writes a plan through a symbolic link, which stays (target exists: %s)',
  async (exists) => {
    if (exists) writeFileSync(path('real.json'), '');
    symlinkSync('real.json', path('link.json'));
    await writePlan(path('link.json'), plan);
    expect(lstatSync(path('link.json')).isSymbolicLink()).toBe(true);
    expect(parsePlan(readFileSync(path('real.json'), 'utf8')).operation).toBe('fix');
  },
);

it('says in words why a plan cannot be written', async () => {
  await expect(writePlan(path('no', 'plan.json'), plan)).rejects.toThrow(
    /plan\.json: there is no such file or folder\.$/,
  );
});
