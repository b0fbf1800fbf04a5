/**
 * Verifies that commands use every flag in their help, because an ignored one is dangerous: `trib up --pass` once
 * created a cluster without a password. Searches the file of the command and the files of the command line that it imports.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { commands } from '../../src/operations/index.ts';
import { roleOf, src } from './folders.ts';

/** Flags that src/cli/base-command.ts reads for all commands, with patterns for the use of the resulting value. */
const usedAs: Readonly<Record<string, RegExp>> = {
  ...ofSession(['pass', 'askpass', 'user'], 'credentials'),
  ...ofSession(
    ['tls', 'cacert', 'cacertdir', 'cert', 'key', 'sni', 'insecure', 'tls-ciphers', 'tls-ciphersuites'],
    'tls',
  ),
  ...ofSession(['from-pass', 'from-askpass', 'from-user'], 'sourceCredentials'),
  ...ofSession(['connect-timeout', 'proxy', 'from-proxy'], 'client'),
  json: /\b(?:session\.|\{\s*)mode\b/,
  events: /\b(?:session\.|\{\s*)mode\b/,
  'no-color': /\b(?:session|paint)\b/,
};

/** Flags that are only accepted for compatibility. */
const compatibilityFlags = new Set(['rebalance --auto-weights']);

function ofSession(flags: readonly string[], name: string): Record<string, RegExp> {
  const use = new RegExp(`\\bsession\\.${name}\\b|\\{[^}]*\\b${name}\\b[^}]*\\}(?:: Session| = session)\\b`);
  return Object.fromEntries(flags.map((flag) => [flag, use]));
}

/** Returns the code of a file and of its imports that serve the terminal, except the files that create the session. */
function codeOf(file: string, seen = new Set<string>()): string {
  if (seen.has(file) || /base-command|tls-flags|\/session\.ts$/.test(file)) return '';
  seen.add(file);
  const text = readFileSync(file, 'utf8');
  const loaded = [...text.matchAll(/^import (?!type\b)[^']*'([^']+)'|\bimport\('([^']+)'\)/gm)]
    .map(([, fixed, late]) => join(dirname(file), fixed ?? late ?? ''))
    .filter((path) => roleOf(path) === 'terminal' && existsSync(path));
  return [text, ...loaded.map((path) => codeOf(path, seen))].join('\n');
}

function isRead(code: string, flag: string): boolean {
  const named = /^\w+$/.test(flag)
    ? new RegExp(
        `\\bflags\\.${flag}\\b|\\{[^}]*\\b${flag}\\b[^}]*\\}(?:: \\w*(?:Flags|Change)\\w*| = flags)\\b`,
      )
    : new RegExp(`\\['${flag}'\\]|'${flag}': \\w+[^}]*\\}(?:: \\w*Flags\\w*| = flags)\\b`);
  return named.test(code) || usedAs[flag]?.test(code) === true;
}

describe('flags of commands', () => {
  it.each(Object.entries(commands))('are all used: %s', async (name, load) => {
    const command = await load();
    const code = codeOf(join(src, 'operations', name, 'command.ts'));
    const accepted = Object.entries({ ...command.baseFlags, ...command.flags });
    const ignored = accepted
      .filter(([flag, { hidden }]) => hidden !== true && !isRead(code, flag))
      .map(([flag]) => `${name} --${flag}`);
    const unused = ignored.filter((one) => !compatibilityFlags.has(one));
    expect(unused, "Use each as flags.NAME or flags['NAME'] in the command, or remove it").toEqual([]);
  });
});
