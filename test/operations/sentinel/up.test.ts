import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import { dir, useSetUp } from '../up/folder.shared.ts';

useSetUp();

describe('trib up --sentinel', () => {
  it('refuses flags that do not fit', async () => {
    const refusals = [
      [['--sentinel', '--masters', '3'], '--sentinel and --masters cannot be used together.'],
      [['--sentinels', '3'], '--sentinels needs --sentinel.'],
    ] as const;
    for (const [words, message] of refusals) {
      const { code, stderr } = await trib(['up', '--dir', dir, ...words]);
      expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
    }
    expect(existsSync(dir)).toBe(false);
  });
});
