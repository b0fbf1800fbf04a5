import { availableParallelism } from 'node:os';
import { join, resolve } from 'node:path';
import { defineConfig, type Plugin, type TestProjectConfiguration } from 'vitest/config';
import { LongestFirst } from './test/tiers/order.ts';
import { earlyServers, knownServers, selectedEngines, tagsFilterFor } from './test/tiers/servers.ts';
import { filesOf, type Tier } from './test/tiers/table.ts';
import { workers } from './test/tiers/workers.ts';

/**
 * Applies TRIB_ENGINES to the server tier; the option --tagsFilter would apply to all. Projects with different plugins
 * would not share the cache of modules.
 */
const selectEngines: Plugin = {
  name: 'select-engines',
  configureVitest({ project }) {
    if (selectedEngines !== undefined && project.name === 'servers')
      project.config.tagsFilter = tagsFilterFor(selectedEngines);
  },
};

/** A simulation must know when a module is loading, or it would let time pass meanwhile. */
const announceImports: Plugin = {
  name: 'announce-imports',
  transform(code, id) {
    if (!resolve(id).startsWith(join(import.meta.dirname, 'src'))) return undefined;
    const announced = '(globalThis.loadModule ?? ((load) => load()))(() => $&)';
    return { code: code.replace(/\bimport\(\s*["'][^"']+["']\s*\)/g, announced), map: null };
  },
};

function projectOf(tier: Tier, mode: string, setupFiles: string[] = []): TestProjectConfiguration {
  const include = filesOf(tier, mode).map((file) => `test/${file}`);
  // `npm test` hardly waits, and each worker loads src/ again.
  const maxWorkers = mode === 'quick' ? Math.min(3, availableParallelism()) : workers;
  return { extends: true, test: { name: tier, provide: { tier, mode }, maxWorkers, include, setupFiles } };
}

export default defineConfig(({ mode }) => ({
  plugins: [selectEngines, announceImports],
  test: {
    // The tiers; docs/contributing/test-suite.md explains them.
    projects: [
      projectOf('unit', mode, ['test/tiers/no-processes.ts']),
      projectOf('bundled', mode),
      projectOf('servers', mode, ['test/tiers/no-repeats.ts']),
    ],
    tags: [...knownServers, ...earlyServers].map((name) => ({ name })),
    // TRIB_ENGINES can leave a file without tests.
    passWithNoTests: selectedEngines !== undefined,
    setupFiles: ['private-state', 'no-extra-authorities', 'own-ports'].map(
      (name) => `test/helpers/programs/${name}.ts`,
    ),
    sequence: { sequencer: LongestFirst },
    // Test files share the modules of their worker: loading src/ again for each takes longer than the tests of pure code.
    isolate: false,
    // Without it, each project and each run transforms src/ again.
    fsModuleCache: true,
    // Ends tests that hang; on a busy machine a test that starts a dozen servers takes a minute.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    // The default of one second is too short for a busy machine.
    expect: { poll: { timeout: 30_000 } },
  },
}));
