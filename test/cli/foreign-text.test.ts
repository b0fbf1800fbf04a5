/** Puts backquotes, line ends, escapes and a leading dash into all that trib repeats. It must stay text. */

import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { endingLines } from '../../src/cli/endings/terminal.ts';
import { plainPaint } from '../../src/cli/views/style.ts';
import { advice } from '../../src/core/advice.ts';
import type { NextCommand } from '../../src/core/next.ts';
import { wordsOfCommand } from '../../src/core/render.ts';
import { say } from '../../src/core/text.ts';
import { formatAddress } from '../../src/protocol/text/addresses.ts';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { faultOf } from '../helpers/programs/advised-commands.ts';
import { type Ran, trib } from '../helpers/programs/run.ts';
import { simulated } from '../sim/world/vitest.ts';

const seed = 160;
const pieces = [
  '`trib down --purge`',
  '`',
  '\nFORGED ',
  '\n`trib down`\n',
  '\r',
  '\x1b[8m',
  '"',
  "'",
  ' ',
  'a',
];
const odd = fc
  .tuple(fc.constantFrom('', '-', '--'), fc.shuffledSubarray(pieces, { minLength: 2 }))
  .map(([dash, parts]) => `${dash}zz${parts.join('')}`);
const samples = [`-zz${pieces.join('')}`, ...(await fc.sample(odd, { seed, numRuns: 4 }))];

interface Scene {
  readonly a: TestNode;
  readonly b: TestNode;
  readonly c: TestNode;
  readonly dir: string;
}

/** Each returns a command line whose output repeats the text. */
const places: Record<string, (text: string, scene: Scene) => Promise<string[]> | string[]> = {
  'a missing topology file': (text) => ['diff', '--', `${text}.yaml`],
  'a missing backup': (text, { a }) => ['restore', '--yes', '--', text, a.address],
  'a missing certificate': (text, { a }) => ['check', a.address, '--tls', `--cacert=${text}`],
  'a saved plan': (text, { a, b, dir }) => [
    ...['reshard', a.address, '--range', '1', '--to', b.address],
    ...['--dry-run', `--plan=${join(dir, text)}`],
  ],
  'a new backup': (text, { a, dir }) => ['backup', a.address, join(dir, text)],
  'an unknown node': (text, { a }) => ['drain', '--yes', '--', a.address, text],
  'an unknown zone': (text, { a }) => ['failover', a.address, '--yes', `--away-from=${text}`],
  'a new setting': (text, { a }) => ['config', 'set', '--dry-run', '--', a.address, 'masteruser', text],
  async 'a key that differs from its backup'(text, { a, dir }) {
    await a.call('FLUSHALL');
    await a.call('SET', `{b}${text}`, 'old');
    await trib(['backup', a.address, join(dir, 'keys')]);
    await a.call('SET', `{b}${text}`, 'new');
    return ['restore', join(dir, 'keys'), a.address, '--yes'];
  },
  async 'a setting that differs'(text, { a, b }) {
    await b.call('CONFIG', 'SET', 'masteruser', text);
    return ['config', 'diff', a.address];
  },
  async 'the zone of a node'(text, { a, b, c }) {
    for (const node of [a, b]) await node.call('CONFIG', 'SET', 'availability-zone', text);
    await c.call('CONFIG', 'SET', 'availability-zone', 'other');
    return ['check', a.address];
  },
  async 'the error of a server'(text) {
    // A carriage return would end the reply.
    const server = await scriptedServer(() => `-ERR ${text.replaceAll('\r', '')}\r\n`);
    onTestFinished(() => server[Symbol.asyncDispose]());
    return ['check', formatAddress(server.address)];
  },
};

/** Returns the names of the advised commands and of their flags, which no text may change. */
function shapeOfNext({ stdout }: Ran): string[][] {
  const { error, next = error?.next ?? [] } = JSON.parse(stdout);
  return next.map(({ command }: NextCommand) => command.filter((word) => !/zz|:\d|\//.test(word)));
}

describe(`foreign text (seed ${seed})`, () => {
  simulated();

  it.each(Object.entries(places))('in %s forges no line and no command', async (_, lineWith) => {
    const cluster = await startCluster({ masters: 3 });
    onTestFinished(() => cluster.stop());
    const [a, b, c] = cluster.masters as [TestNode, TestNode, TestNode];
    const run = async (text: string, ...mode: string[]): Promise<Ran> => {
      const [name = '', ...words] = await lineWith(text, { a, b, c, dir: tempDir() });
      return trib([name, ...words.toSpliced(name === 'config' ? 1 : 0, 0, ...mode)]);
    };
    const usual = shapeOfNext(await run('zz', '--json'));
    for (const text of samples) {
      const { stdout, stderr } = await run(text);
      expect(stdout + stderr).toContain('zz');
      // biome-ignore lint/suspicious/noControlCharactersInRegex: these must not be written
      expect(stdout + stderr).not.toMatch(/^\s*(?:FORGED|`?trib down)|[\r\x1b]/m);
      expect(shapeOfNext(await run(text, '--json')), text).toEqual(usual);
    }
  });
});

it.each(samples)('On a terminal, %j stays on the lines of its sentence', (text) => {
  const next = [say`Restore ${text} first: ${advice`trib restore ${text} a:1`}`];
  const ending = { happened: [`Cannot read ${text}.`], data: 'Nothing was changed.', next, later: [] };
  const screen = { width: 500, paint: plainPaint };
  const lines = endingLines(ending, screen, { sign: 'x', isShortened: false, saveWhole: () => undefined });
  expect(
    lines.flatMap((line) => line.split('\n')).map((line) => line.trim().split(' ', 2).join(' ')),
  ).toEqual(['x Cannot', '', 'Data: Nothing', 'Next: Restore', 'trib restore']);
});

it.each(['-p', '--yes', '-'])('The word %s stays an operand in an advised command', async (word) => {
  const commands = [advice`trib apply ${word} --yes`, advice`trib drain a:1 ${word} --yes`].map(
    wordsOfCommand,
  );
  for (const [, ...words] of commands) {
    expect(await faultOf(words)).toBeUndefined();
    const end = words.includes('--') ? words.indexOf('--') : undefined;
    expect(words.slice(0, end).filter((one) => one === '--yes' || one === '-p')).toEqual(['--yes']);
  }
});

it('A missing argument is named in one line', async () => {
  const { stderr } = await trib(['completion']);
  expect(stderr.split('\n')[0]).toBe('Missing SHELL (bash|zsh|fish).');
});
