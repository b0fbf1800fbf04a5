import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { reasons } from '../../src/core/reasons.ts';
import { files, nameOf } from './folders.ts';

/** A file, a piece of the line, and whose text that reads. */
const exceptions: readonly (readonly [file: string, code: string, why: string])[] = [
  ['protocol/text/server-replies.ts', '', 'replies of servers'],
  ['client/command.ts', "this.message.split(' ', 1)", 'the code of an error reply'],
  ['client/command.ts', 'echoedArguments', 'the arguments that an error reply repeats'],
  ['client/tls.ts', '', 'errors of OpenSSL'],
  ['client/proxy.ts', '', 'errors of the library socks'],
  ['cli/files/yaml-errors.ts', "message.split('\\n')", 'errors of the library yaml'],
  ['cli/usage/usage-error.ts', 'Parsing --', 'an error of oclif'],
  ['cli/usage/usage-error.ts', 'wrongChoice', 'an error of oclif'],
  ['steps/setup/all-or-none.ts', '{64}', 'hashes of passwords in an error reply'],
  ['cli/usage/usage-error.ts', "'Unexpected argument'", 'an error of oclif'],
  ['cli/usage/usage-error.ts', 'stripVTControlCharacters', 'errors of oclif'],
  ['cli/access/missing-host.ts', 'named', 'an address, to quote it as it was typed'],
  ['cli/views/terminal/text.ts', 'plainText', 'any words, to break lines between them'],
  [
    'operations/watch/problems.ts',
    'plainText(piece)',
    'the punctuation after a command, to put that on its own line',
  ],
  ['core/schema.ts', '', 'errors of JSON.parse'],
];

/** The node is a server: its texts are those of Redis. */
const sources = files
  .filter((file) => !nameOf(file).startsWith('node/'))
  .map((file) => ({ name: nameOf(file), code: readFileSync(file, 'utf8') }));

const search = 'includes|startsWith|endsWith|indexOf|lastIndexOf';
const methods = `${search}|match|matchAll|search|replace|replaceAll|split|slice|substring`;
const fields = 'message|hint|cure|remedy|silence';

/** The lines that search, cut or compare a sentence. A function that gets one under another name is not followed. */
function readersIn(code: string): string[] {
  const renamed = new RegExp(
    String.raw`const (\w+) = (?:[\w.?]+\.(?:${fields})(?: \?\? '')?|messageOf\(\w+\));|const \{[^{}]*\b(?:${fields}): (\w+)`,
    'g',
  );
  const names = [fields, ...Array.from(code.matchAll(renamed), ([, one, other]) => one ?? other)].join('|');
  const sentence = String.raw`\b(?:(?:${names})\b|(?:messageOf|rendered|plainText|commandLine)\((?:[^()]|\([^()]*\))*\))`;
  // A `reason` may be one of a list, and so may be compared.
  const text = String.raw`(?:${sentence}|\breason\b)`;
  const call = String.raw`(?:\s*\??\.(?:trim|to\w+Case)\(\))*\s*\??\.(?:${methods})\(`;
  const forms = [
    String.raw`${text}(?: \?\? '')?\)?${call}`,
    String.raw`${text}\}[^\x60\n]*\x60${call}`,
    String.raw`\.(?:test|exec)\(\s*(?:\x60[^\x60]*\$\{)?[\w.?#()]*${text}`,
    String.raw`\.(?:${search})\(\s*[\w.?#]*${sentence}\)`,
    String.raw`(?<!typeof [\w.#]*)${sentence} [!=]== (?:'[^']|["\x60]|nothingChanged)`,
    String.raw`switch \([\w.?]*${sentence}\)`,
  ];
  const lineAt = (at: number): string =>
    code
      .slice(code.lastIndexOf('\n', at) + 1)
      .split('\n', 1)
      .join()
      .trim();
  return forms.flatMap((form) =>
    Array.from(code.matchAll(new RegExp(form, 'g')), ({ index }) => lineAt(index)),
  );
}

it.each([
  "error.hint?.endsWith('?')",
  "message\n  .toLowerCase()\n  .includes('pause')",
  "(error.hint ?? '').match(pattern)",
  "messageOf(error).split(': ')",
  '/in use/i.test(asFailure(error).message)',
  'row.pattern.exec(message)',
  "plainText(hint).replace(/--tls/, '--from-tls')",
  `\`\${message} \${more}\`.includes('resume')`,
  `pattern.test(\`\${one} \${hint}\`)`,
  'other.startsWith(hint)',
  "error.message === 'No.'",
  'switch (error.message) {',
  "const said = error.message;\nsaid.includes('x')",
  'const { hint: said } = error;\n/x/.test(said)',
])('notices %j', (code) => {
  expect(readersIn(code)).toHaveLength(1);
});

it('reads no sentence that trib wrote', () => {
  const hits = sources.flatMap(({ name, code }) =>
    readersIn(code).map((line) => ({
      place: `${name}: ${line}`,
      exception: exceptions.find(([file, piece]) => name === file && line.includes(piece)),
    })),
  );
  expect(hits.flatMap(({ place, exception }) => (exception ? [] : place))).toEqual([]);
  expect(exceptions.filter((one) => !hits.some(({ exception }) => exception === one))).toEqual([]);
});

/** The lines with a pattern that looks for any flag after a word of advice, such as "add". */
function flagFindersIn(code: string): string[] {
  return code
    .split('\n')
    .filter((line) => /(?:dd|se|ive|aise|with)\b.* \(?--(?:\(\??[:<]?)?(?:\[|\\{1,2}[wS])/.test(line));
}

it.each([
  String.raw`/\badd (--[a-z-]+)/`,
  String.raw`\\b(?:[Aa]dd|[Uu]se|with|or)(?: a \\w+)? --([a-z][a-z0-9-]+)`,
  String.raw`text.match(/Raise --\S+/)`,
])('notices the search for a flag in %j', (code) => {
  expect(flagFindersIn(code)).toHaveLength(1);
});

it('finds no flag by the words of a hint', () => {
  expect(sources.flatMap(({ name, code }) => flagFindersIn(code).map((line) => `${name}: ${line}`))).toEqual(
    [],
  );
});

it('takes a text apart only in these places', () => {
  const readers = sources.filter(({ code }) => /\b(?:linesOfText|wordsAndCommands)\b/.test(code));
  expect(readers.map(({ name }) => name).sort(), 'Make what a view needs a part of the text').toEqual([
    'cli/endings/terminal.ts',
    'cli/views/long-lists.ts',
    'cli/views/terminal/text.ts',
    'core/render.ts',
    'core/sentence.ts',
    'core/text.ts',
    'losses/evidence/stored-advice.ts',
    'operations/watch/problems.ts',
  ]);
});

it('gives each reason to some error', () => {
  const code = sources
    .filter(
      ({ name, code }) =>
        !name.startsWith('cli/dialects/') && name !== 'core/reasons.ts' && /reason/i.test(code),
    )
    .map(({ code }) => code.replaceAll(/(?:[!=]==|case) '[\w-]+'/g, ''))
    .join();
  expect(Object.keys(reasons).filter((reason) => !code.includes(`'${reason}'`))).toEqual([]);
});
