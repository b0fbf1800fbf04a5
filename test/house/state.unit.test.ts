/** What a run remembers, and what it asks of a server, travels only where ARCHITECTURE.md says. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { files, folderOf, nameOf, src } from './folders.ts';

const sources = files
  .filter((file) => folderOf(file) !== 'node')
  .map((file) => ({ name: nameOf(file), code: readFileSync(file, 'utf8') }));

const filesWith = (pattern: RegExp): string[] =>
  sources.flatMap(({ name, code }) => (pattern.test(code) ? name : [])).sort();

const change = String.raw`(?:\.(?:add|set|delete|clear)\(| (?:\|\||\?\?)?= )`;

it('keeps in the directory only what discovery finds', () => {
  const code = readFileSync(`${src}/client/directory.ts`, 'utf8').split('export class')[1] ?? '';
  const fields = Array.from(code.matchAll(/^ {2}(?:readonly )?(\w+)(?: =|:) /gm), ([, name]) => name);
  expect(fields, 'What a run learns belongs in context/learned.ts').toEqual([
    'runIds',
    'restarted',
    'detours',
  ]);
  const writers = filesWith(new RegExp(String.raw`\bdirectory\.\w+${change}`));
  expect(writers.filter((name) => !/^(client|survey)\//.test(name))).toEqual([]);
});

it('hangs no state on the objects of the client', () => {
  // The names that nodes announce are found by discovery too.
  const keyed = /\bWeak(?:Map|Set)<(?:Directory|ClientPool)\b/;
  expect(filesWith(keyed).filter((name) => !name.startsWith('client/'))).toEqual(['survey/human-names.ts']);
});

it('has one writer for each thing that a run learns', () => {
  const code = readFileSync(`${src}/context/learned.ts`, 'utf8');
  const fields = [...code.matchAll(/Writer:[\s*]+(\S+)\.\s+\*\/\n {2}(?:readonly )?(\w+)/g)];
  expect(fields).toHaveLength(code.match(/^ {2}(?:readonly )?\w+(?: =|:) /gm)?.length ?? 0);
  for (const [, writer, field] of fields) {
    const writing = new RegExp(String.raw`(?:learned\.|^ +)${field}${change}`, 'm');
    const found = filesWith(writing).filter((name) =>
      /learned/i.test(readFileSync(`${src}/${name}`, 'utf8')),
    );
    expect(found, field).toEqual([writer]);
  }
});

it('knows the bundled node by name only where it is detected or printed', () => {
  expect(filesWith(/isBundled/), 'Ask for a trait of protocol/text/traits.ts').toEqual([
    'cli/views/terminal/nodes.ts',
    'cluster/model/topology.ts',
    'cluster/model/versions.ts',
    'protocol/text/releases.ts',
    'protocol/text/server-replies.ts',
    'survey/ask-node.ts',
  ]);
});
