/** Finds the commands that a run of trib has advised, and parses each as trib would. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { Parser } from '@oclif/core';
import { isRedisCli, translateRedisCli } from '../../../src/cli/dialects/redis-cli.ts';
import { translateRedisTrib } from '../../../src/cli/dialects/redis-trib.ts';
import { adviceIn, isCommandLine, wordsOfLine } from './printed-commands.ts';

type Flags = Record<string, Record<string, unknown>>;

/** The manifest has the flags of each command, and spares each test file the loading of all commands. */
const manifest = join(import.meta.dirname, '../../../oclif.manifest.json');
const commands: Record<string, { flags: Flags }> = JSON.parse(readFileSync(manifest, 'utf8')).commands;
const names = Object.keys(commands).join('|');

/** A pipe prints a command that ends its line without backquotes. */
const atEnd = new RegExp(`(?:^\\s*|: |See )(trib (?:--cluster|${names})(?: .*)?)$`, 'gm');

export function advisedIn(output: string): string[] {
  const text = stripVTControlCharacters(output);
  const bare = Array.from(text.matchAll(atEnd), ([, line = '']) => line.trimEnd()).filter(isCommandLine);
  // A sentence may begin with the name of a command too.
  return [...adviceIn(text), ...bare.filter((line) => !/[.,:]$/.test(line))].filter((line) =>
    line.startsWith('trib '),
  );
}

/** Returns why trib would refuse the words after "trib". Words in upper case are for the operator to fill in. */
export async function faultOf(words: readonly string[]): Promise<string | undefined> {
  try {
    const [name = '', ...rest] = isRedisCli(words)
      ? translateRedisCli(words).argv
      : translateRedisTrib(words, true);
    if (['', 'help'].includes(name) || words.includes('--help')) return undefined;
    const flags = Object.entries(commands[name]?.flags ?? {}).map(([flag, definition]) => [
      flag,
      { ...definition, default: undefined, required: false, parse: (value: unknown) => value },
    ]);
    if (flags.length === 0) return `there is no command ${name}`;
    // What follows the address of `call` belongs to the server.
    const own =
      name === 'call' ? rest.slice(0, rest.findLastIndex((word) => /:\d+$|^[@+]/.test(word)) + 1) : rest;
    await Parser.parse([...own], { flags: Object.fromEntries(flags), strict: false });
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

/** Returns what is wrong with the advice in the output of `trib ...args`. */
export async function faultsOfAdvice(args: readonly string[], output: string): Promise<string[]> {
  const advised = advisedIn(output);
  // A text of several lines was taken for plain words, or was put into an ordinary template.
  const faults = Array.from(output.matchAll(/[a-z][.:]\\x0a[A-Za-z ]|\[object Object\]/g), (found) =>
    output.slice(Math.max(0, found.index - 40), found.index + found[0].length),
  );
  for (const line of new Set(advised)) {
    const fault = await faultOf(wordsOfLine(line).slice(1));
    if (fault !== undefined) faults.push(`${line}: ${fault}`);
  }
  for (const [, flag = ''] of isRedisCli(args) ? output.matchAll(/\b[Aa]dd (--[a-z-]+)/g) : []) {
    const isWhole = advised.some((line) => line.includes(flag));
    const refusals = await Promise.all([[flag], [flag, 'VALUE']].map((more) => faultOf([...args, ...more])));
    if (!isWhole && !refusals.includes(undefined)) faults.push(`trib --cluster refuses the advised ${flag}`);
  }
  return faults;
}

/** Fails the test that waits for the run if its advice would be refused. The help has patterns, not commands. */
export async function withParsedAdvice<Ran extends { stdout: string; stderr: string }>(
  args: readonly string[],
  ran: Ran,
): Promise<Ran> {
  const isHelp = args.length === 0 || args.some((word) => ['help', '--help', '-h'].includes(word));
  const faults = isHelp ? [] : await faultsOfAdvice(args, `${ran.stdout}\n${ran.stderr}`);
  if (faults.length > 0) throw new Error(`trib ${args[0]} advises what fails:\n${faults.join('\n')}`);
  return ran;
}
