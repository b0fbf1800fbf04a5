import { mkdirSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readNamedFile } from '../../../src/cli/files/named-file.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { expectFailure, trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

const text = '# Zürich\nnodes: [127.0.0.1:1]\n';
const swapped = (bytes: Buffer): Buffer => Buffer.from(bytes).swap16();
const utf16 = Buffer.from(text, 'utf16le');

describe('files on the command line', () => {
  const dir = tempDir();

  it.each<[string, Buffer]>([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a mark, as Notepad saves it', Buffer.from(`\ufeff${text}`)],
    ['UTF-16 with a mark, as PowerShell saves it', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16 with a mark, big end first', swapped(Buffer.from(`\ufeff${text}`, 'utf16le'))],
  ])('can be %s', async (_, bytes) => {
    const file = join(dir, 'file.yaml');
    writeFileSync(file, bytes);
    expect(await readNamedFile(file)).toBe(text);
  });

  it.each([utf16, swapped(utf16)])('cannot be UTF-16 without a mark', async (bytes) => {
    const file = join(dir, 'file.yaml');
    writeFileSync(file, bytes);
    await expect(readNamedFile(file)).rejects.toThrow('with a byte order mark. Save it as UTF-8.');
  });

  it('can be standard input', async () => {
    const { code, stdout } = await trib(['diff', '-', '--json'], { input: text });
    expect([code, JSON.parse(stdout).differences.length]).toEqual([1, 1]);
    const wrong = await trib(['create', '-', '--dry-run'], { input: 'nodes: 3\n' });
    expectFailure(wrong, 2, 'standard input, line 1: "nodes" must be a list of nodes.');
  });

  it.each([
    ['missing.yaml', 'Cannot read missing.yaml: there is no such file or folder.'],
    ['.', 'Cannot read .: it is a folder.'],
  ])('must be readable: %s', async (file, message) => {
    const { code, stderr } = await trib(['diff', file], { cwd: dir });
    expect([code, stderr]).toEqual([2, `${message}\n`]);
  });

  it('are refused above their size limit, also from standard input and without an end', async () => {
    const { code, stderr } = await trib(['apply', '-'], { input: `[${'{"a":1},'.repeat(100_000)}1]` });
    expect([code, stderr]).toEqual([
      2,
      'Cannot use standard input: it is not a plan, and a topology file has at most 512 KB.\n',
    ]);
    await expect(readNamedFile('/dev/zero')).rejects.toThrow('a topology file has at most 512 KB');
  });

  it('may be larger if they are plans', async () => {
    const file = join(dir, 'plan.json');
    writeFileSync(file, '{ "format": "trib-plan"'.padEnd(1_000_000));
    expect(await readNamedFile(file, { mayBePlan: true })).toHaveLength(1_000_000);
    await expect(readNamedFile(file)).rejects.toThrow('at most 512 KB');
    truncateSync(file, 65 * 1024 * 1024);
    await expect(readNamedFile(file, { mayBePlan: true })).rejects.toThrow('a plan has at most 64 MB');
  });

  it('have escaped control characters in errors', async () => {
    const { stderr } = await trib(['check', '\u001b[31mred:1 x']);
    expect(stderr).toContain('"\\x1b[31mred:1"');
  });
});

describe.each([
  ['a topology file', 'nodes'],
  ['a file of profiles', 'profiles'],
])('%s names its limit', (kind, field) => {
  const lines = (count: number, line: (at: number) => string): string =>
    Array.from({ length: count }, (_, at) => line(at)).join('\n');

  it.each([
    ['brackets', `${field}: ${'['.repeat(200_000)}`, '32 levels'],
    ['dashes', `${field}:\n${'- '.repeat(100_000)}a`, '32 levels'],
    ['indentation', lines(900, (at) => `${' '.repeat(at)}${field}:`), '32 levels'],
    ['names', `${field}:\n${lines(40_000, (at) => ` a${at}: 1`)}`, '5000 entries'],
    ['errors', `${field}:\n${']'.repeat(500_000)}`, '100000 YAML tokens'],
    ['bytes', `${field}:`.padEnd(600_000), '512 KB'],
    ['a merge into itself', `&a { <<: *a, ${field}: }`, '100 merges'],
    [
      'merges that double',
      `<<:\n- &a0 {}\n${lines(50, (at) => `- &a${at + 1} { <<: [*a${at}, *a${at}] }`)}`,
      '100 merges',
    ],
  ])('for %s', async (_, content, limit) => {
    const dir = tempDir();
    const file = join(dir, 'trib', 'profiles.yaml');
    mkdirSync(join(dir, 'trib'));
    writeFileSync(file, content);
    const words = field === 'nodes' ? ['diff', file] : ['profile', 'list'];
    expectFailure(await trib(words, { env: { XDG_CONFIG_HOME: dir } }), 2, `${kind} has at most ${limit}`);
  });
});
