/** Each run of trib in a test has its advice parsed. This tests that check, and gives it the commands in the source. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { faultOf, faultsOfAdvice, withParsedAdvice } from '../helpers/programs/advised-commands.ts';
import { files, nameOf } from './folders.ts';

it('Every command that the source advises has only flags that it takes', async () => {
  const faults: string[] = [];
  let count = 0;
  for (const file of files) {
    const code = readFileSync(file, 'utf8');
    for (const [, line = ''] of code.matchAll(/(?:advice|commandLine)`trib ([a-z][^`]*)`/g)) {
      const fault = await faultOf(line.replace(/\$\{[^}]*\}?/g, 'VALUE').split(' '));
      if (/Nonexistent flag|no command/.test(fault ?? '')) faults.push(`${nameOf(file)}: ${line}: ${fault}`);
      count++;
    }
  }
  expect([faults, count > 100]).toEqual([[], true]);
});

it.each([
  ['check', 'To repair it: trib fix a:1 --repair', 'Nonexistent flag: --repair'],
  ['check', 'Run `trib fix a:1 --engine slow` first.', 'to be one of'],
  ['check', '  - Remove it.\n      trib del-node a:1 b:2 --join-timeout', 'expects a value'],
  ['check', 'Stopping.\\x0aPress Ctrl-C again.', 'Stopping.'],
  ['check', 'See [object Object].', 'object Object'],
  ['check', 'See `trib repair a:1`.', 'there is no command repair'],
  ['check', 'Next: trib --cluster del-node a:1 id --drain', "'--drain'"],
  ['--cluster del-node a:1 id', 'To move them first, add --drain.', 'refuses the advised --drain'],
])('A test fails if trib %s prints %j', async (line, stderr, fault) => {
  await expect(withParsedAdvice(line.split(' '), { stdout: '', stderr })).rejects.toThrow(fault);
});

it('Commands that work and sentences about commands are no fault', async () => {
  const output = 'trib fix cannot help with --this.\nNext: trib del-node a:1 NODE --drain --tls';
  expect(await faultsOfAdvice(['check'], output)).toEqual([]);
});
