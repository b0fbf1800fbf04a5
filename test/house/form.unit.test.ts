import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { commands } from '../../src/operations/index.ts';
import { nameOf, servesTerminal } from './folders.ts';

const root = resolve(import.meta.dirname, '../..');

function filesIn(folder: string): { readonly name: string; readonly text: string }[] {
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(?:ts|js|mjs)$/.test(name) && !name.endsWith('.d.ts'))
    .map((name) => join(root, folder, name))
    .map((path) => ({ name: nameOf(path, root), text: readFileSync(path, 'utf8') }));
}

describe('source files', () => {
  const sources = filesIn('src');
  const all = [...sources, ...['test', 'bench', 'scripts', 'bin'].flatMap(filesIn)];

  it('begin with a /** comment */ that says what they do', () => {
    const undocumented = sources.filter(({ text }) => !/^(?:\/\/[^\n]*\n)*\/\*\*\s+(?:\*\s)?\S/.test(text));
    expect(undocumented.map(({ name }) => name)).toEqual([]);
  });

  it('have no TODOs, and no tests marked only or skip', () => {
    const marks = /\b(?:TODO|FIXME|XXX|HACK)\b|\b(?:it|test|describe)\.(?:only|todo|skip)\b/;
    const here = nameOf(import.meta.filename, root);
    expect(all.filter(({ name, text }) => name !== here && marks.test(text)).map(({ name }) => name)).toEqual(
      [],
    );
  });

  it('of the administrator discard only the errors that they expect', () => {
    const catchAll = /\.catch\(\s*\(\)|\bcatch \{/;
    const violations = sources.filter(
      ({ name, text }) => !/^src.(?:node|testing)\b/.test(name) && catchAll.test(text),
    );
    expect(
      violations.map(({ name }) => name),
      'Use ifFailed or ifSystemError',
    ).toEqual([]);
  });

  it('put values into advised commands only with the tags that quote them', () => {
    const names = Object.keys(commands).join('|');
    const joined = new RegExp(
      `(?<!(?:advice|commandLine)\`)\\b(?:trib (?:${names})|redis-cli -[a-z])(?: --[a-z-]+)* \\$\\{`,
    );
    const violations = sources.filter(
      ({ name, text }) =>
        !/^src.(?:node|testing)\b/.test(name) && joined.test(text.replace(/^.*'commonName'.*$/m, '')),
    );
    expect(
      violations.map(({ name }) => name),
      'Use core/advice.ts',
    ).toEqual([]);
  });

  it('leave run IDs and replication history to protocol/text/history.ts', () => {
    const fields = /'(?:run_id|master_replid2?|second_repl_offset)'/;
    const reading = sources.filter(({ name, text }) => !name.startsWith('src/node/') && fields.test(text));
    expect(reading.map(({ name }) => name)).toEqual(['src/protocol/text/history.ts']);
    const comparison = /\brunId(?:Of\([^)]*\))? [!=]== (?!undefined)/;
    const comparing = sources.filter(
      ({ name, text }) => /^src.(?:move|engine|context|cli)\b/.test(name) && comparison.test(text),
    );
    expect(
      comparing.map(({ name }) => name),
      'Use isSameRun or hasRestarted',
    ).toEqual([]);
  });

  it('have at most 450 lines', () => {
    const long = sources.filter(({ text }) => text.split('\n').length > 450);
    expect(long.map(({ name }) => name)).toEqual([]);
  });

  it('use core/clock.ts and core/real-time.ts for time and timers', () => {
    const systemTime =
      /(?<![.\w])(?:Date\.now|setTimeout|setInterval|setImmediate|queueMicrotask|process\.nextTick|performance\.now)\b/;
    const violations = sources
      .filter(({ name }) => name !== 'src/core/real-time.ts' && !servesTerminal(join(root, name)))
      .filter(({ text }) => systemTime.test(text.replace(/\/\*[\s\S]*?\*\/|\/\/[^\n]*/g, '')));
    expect(violations.map(({ name }) => name)).toEqual([]);
  });
});
