import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { run } from '../helpers/programs/run.ts';

const root = join(import.meta.dirname, '../..');
const released = join(root, 'test/fixtures/released');

async function compare(before: string, after: string): Promise<string> {
  const script = join(import.meta.dirname, 'compare-interface.mjs');
  const { code, stdout } = await run(process.execPath, [script, join(released, before), join(root, after)]);
  return `${code}: ${stdout.trim()}`;
}

describe('the released interface', () => {
  it.each([
    ['every command, alias, flag, option and default', 'manifest-0.1.0.json', 'oclif.manifest.json'],
    ['every export of the package', 'index-0.1.0.txt', 'src/index.ts'],
    ['the commands of df28756', 'df28756/manifest.json', 'oclif.manifest.json'],
    ['the exports of df28756', 'df28756/index.txt', 'src/index.ts'],
    ['trib/testing of df28756', 'df28756/testing-index.txt', 'src/testing/index.ts'],
    ['the commands of bbbe43d', 'bbbe43d/manifest.json', 'oclif.manifest.json'],
    ['the exports of bbbe43d', 'bbbe43d/index.txt', 'src/index.ts'],
    ['trib/testing of bbbe43d', 'bbbe43d/testing-index.txt', 'src/testing/index.ts'],
  ])('is still compatible: %s', async (_, before, after) => {
    expect(await compare(before, after)).toBe('0: No incompatible changes.');
  });
});
