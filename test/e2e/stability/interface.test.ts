import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { run } from '../../helpers/programs/run.ts';

const root = join(import.meta.dirname, '../../..');
const released = join(root, 'test/fixtures/released/2.0.0-cab21e81');

async function compare(before: string, after: string): Promise<string> {
  const script = join(import.meta.dirname, 'compare-interface.mjs');
  const { stdout } = await run(process.execPath, [script, join(released, before), join(root, after)]);
  return stdout.trim();
}

describe('the interface of the last release', () => {
  it.each([
    ['every command, alias, flag, option and default', 'manifest.json', 'oclif.manifest.json'],
    ['every export of trib', 'index.txt', 'src/index.ts'],
    ['every export of trib/testing', 'testing-index.txt', 'src/testing/index.ts'],
  ])('is still compatible: %s', async (_, before, after) => {
    expect(await compare(before, after)).toBe('No incompatible changes.');
  });

  it('has the inputs, defaults and outputs of the action', () => {
    const before = JSON.parse(readFileSync(join(released, 'action.json'), 'utf8'));
    expect(parse(readFileSync(join(root, 'action.yml'), 'utf8'))).toMatchObject(before);
  });
});
