/**
 * Configures vitest for `npm run mutate`: the unit tier alone. It provides no `mode`, because Stryker passes
 * a value of its own under that name.
 */
import { defineConfig } from 'vitest/config';
import allTiers from '../../vitest.config.ts';
import { filesOf } from './table.ts';

export default defineConfig((env) => {
  const { projects: _, ...shared } = allTiers(env).test ?? {};
  // The tests of house/ read the text of the source files, which Stryker rewrites.
  const files = filesOf('unit').filter((file) => !file.startsWith('house/'));
  return {
    test: {
      ...shared,
      include: files.map((file) => `test/${file}`),
      provide: { tier: 'unit' },
      // The cache on disk would gain the modules of each sandbox, and never use them again.
      fsModuleCache: false,
    },
  };
});
