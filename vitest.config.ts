import { defineConfig } from 'vitest/config';
import { filesWithNeeds, unitFiles } from './test/tiers/files.ts';
import { allNeeds } from './test/tiers/needs.ts';

export default defineConfig({
  test: {
    // The tiers; docs/development.md explains them.
    projects: [
      {
        extends: true,
        test: { name: 'unit', include: unitFiles, setupFiles: ['test/tiers/no-processes.ts'] },
      },
      { extends: true, test: { name: 'bundled', include: ['test/**/*.test.ts'], exclude: unitFiles } },
      { extends: true, test: { name: 'servers', include: filesWithNeeds() } },
    ],
    tags: allNeeds.map((name) => ({ name })),
    reporters: ['./test/tiers/reporter.ts'],
    runner: 'test/tiers/runner.ts',
    setupFiles: ['test/helpers/programs/private-state.ts', 'test/helpers/programs/no-extra-authorities.ts'],
    // Servers are separate processes and tests wait for them: two workers leave a third of two cores idle, four tighten timeouts.
    maxWorkers: 3,
    // Test files share the modules of their worker: loading src/ again for each takes longer than the tests of pure code.
    isolate: false,
    // Ends tests that hang; on a busy machine a test that starts a dozen servers takes a minute.
    testTimeout: 180_000,
    hookTimeout: 180_000,
  },
});
