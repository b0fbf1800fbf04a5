import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { allRows } from '../../src/node/command-list.ts';
import { createCommandTable } from '../../src/node/commands/table/table.ts';

const folder = resolve(import.meta.dirname, '../node');

/** The tests that send the same commands to redis-server and the node, and compare the replies byte by byte. */
const texts = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.test.ts'))
  .map((name) => readFileSync(join(folder, name), 'utf8'))
  .filter((text) => /\b(?:itAnswersAlike|usePair|startPair|compare)\(/.test(text));

/** Full names of all commands. A container only counts if it can be called without a subcommand. */
const names = createCommandTable(allRows)
  .rows.flatMap((command) => [command, ...(command.subcommands ?? [])])
  .filter(({ handler }) => handler !== undefined)
  .map(({ fullName }) => fullName);

/** True if a test calls the command, as 'CONFIG GET x' or ['CONFIG', 'GET', 'x']. */
function isCalled(fullName: string): boolean {
  const [name = '', subcommand] = fullName.split('|');
  const words = subcommand === undefined ? name : `${name}(?: |['"\`],\\s*['"\`])${subcommand}`;
  const call = new RegExp(`['"\`]${words}(?=['"\` ])`, 'i');
  return texts.some((text) => call.test(text));
}

describe('commands of the node', () => {
  it('are all compared with redis-server', () => {
    expect(names.length).toBeGreaterThan(300);
    expect(isCalled('nosuchcommand') || isCalled('config|nosuchcommand')).toBe(false);
    const missing = names.filter((name) => !isCalled(name));
    expect(missing, 'Call each in a script of itAnswersAlike (test/helpers/compat/compat.ts)').toEqual([]);
  });
});
