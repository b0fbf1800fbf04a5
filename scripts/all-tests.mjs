// Runs all tests, or those of one subject: npm run test:all [SUBJECT] [-- VITEST_OPTION...]
import { runBundled } from './run-bundled.mjs';

await runBundled('test/tiers/run-all.ts', process.argv.slice(2));
