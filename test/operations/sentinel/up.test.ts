import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { expectFailure, trib } from '../../helpers/programs/run.ts';
import { dir, useSetUp } from '../up/folder.shared.ts';

useSetUp();

describe('trib up --sentinel', () => {
  it('refuses flags that do not fit', async () => {
    const refusals = [
      [['--sentinel', '--masters', '3'], '--sentinel and --masters cannot be used together.'],
      [['--sentinels', '3'], '--sentinels needs --sentinel.'],
    ] as const;
    for (const [words, message] of refusals) {
      expectFailure(await trib(['up', '--dir', dir, ...words]), 2, message);
    }
    expect(existsSync(dir)).toBe(false);
  });
});
