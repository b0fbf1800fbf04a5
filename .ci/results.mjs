// Reads the JSON reports of vitest that .ci/run has left in DIR.
//   repeatable DIR                       prints the failed files outside `npm test`, unless too many tests failed
//   summary DIR FAILED_STEPS [SUBJECT]   prints flaky and failed tests and the totals; exits with 1 if anything failed
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

const maxRepeated = 5;
const [command, dir, failedSteps, subject] = process.argv.slice(2);

function testsOf(report) {
  const path = join(dir, `${report}.json`);
  if (!existsSync(path)) return [];
  return JSON.parse(readFileSync(path, 'utf8')).testResults.flatMap(({ name, status, assertionResults }) => {
    const file = relative('.', name);
    const tests = assertionResults.map((test) => ({ ...test, file, name: `${file}: ${test.fullName}` }));
    // If a hook failed, no test did: the file then stands for its tests.
    return status === 'failed' && !tests.some(isFailed) ? [...tests, { file, name: file, status }] : tests;
  });
}

function isFailed({ status }) {
  return status === 'failed';
}

function printRepeatable() {
  const failed = testsOf('servers').filter(isFailed);
  if (failed.length > maxRepeated) return;
  for (const file of new Set(failed.map(({ file }) => file))) process.stdout.write(`${file}\n`);
}

function printSummary() {
  const [node, servers, again] = ['node', 'servers', 'again'].map(testsOf);
  const repeated = new Set(again.map(({ file }) => file));
  const tests = [...node, ...servers.filter(({ file }) => !repeated.has(file)), ...again];
  const failures = tests.filter(isFailed);
  for (const { file, name, failureMessages = [] } of servers.filter(isFailed)) {
    if (failures.some((test) => test.file === file)) continue;
    process.stdout.write(`!! flaky, passed only alone: ${name}\n${failureMessages.join('\n').slice(0, 1500)}\n`);
  }
  for (const { name } of failures) process.stdout.write(`!! failed: ${name}\n`);
  const passed = tests.filter(({ status }) => status === 'passed').length;
  const isEmpty = servers.length === 0 || (!subject && node.length === 0);
  // A step that failed without a failing test, such as the linter, still counts. So does a tier without tests.
  const failed = failures.length || Number(failedSteps) || Number(isEmpty);
  process.stdout.write(`${passed} passed, ${failed} failed, ${tests.length - passed - failures.length} skipped\n`);
  process.exitCode = failed === 0 ? 0 : 1;
}

if (command === 'repeatable') printRepeatable();
else printSummary();
