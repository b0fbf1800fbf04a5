/** Installs the servers, builds trib, and runs every tier, for all subjects or for one. */
import { spawnSync } from 'node:child_process';
import { subjects } from './table.ts';

function run(program: string, ...args: string[]): void {
  const { status, error } = spawnSync(program, args, { stdio: 'inherit' });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

const given = process.argv.slice(2);
const args = given.filter((word) => word !== '--all-releases');
// The files that repeat their tests on several releases read this in needs.ts.
if (args.length === given.length) process.env['TRIB_OLDEST_AND_NEWEST'] = '1';
const subject = args[0]?.startsWith('-') ? undefined : args.shift();
if (subject !== undefined && !Object.hasOwn(subjects, subject)) {
  process.stderr.write(
    `There is no subject named "${subject}". Use one of ${Object.keys(subjects).join(', ')}.\n`,
  );
  process.exit(2);
}
run('scripts/install-servers.sh');
run(process.execPath, 'scripts/build.mjs');
run(process.execPath, 'node_modules/vitest/vitest.mjs', 'run', '--mode', subject ?? 'test', ...args);
