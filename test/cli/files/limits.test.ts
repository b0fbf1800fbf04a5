/** Gives every flag and operand that names a file an endless and an oversized one, with a small heap. */
import { mkdirSync, readFileSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { limits } from '../../../src/core/limits.ts';
import { commands } from '../../../src/operations/index.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { expectFailure, type Ran, trib, tribScript } from '../../helpers/programs/run.ts';
import { startProgram } from '../../helpers/programs/running-program.ts';

const env = { NODE_OPTIONS: '--max-old-space-size=256' };
const seed = '127.0.0.1:1';
const tlsFile = 'certificates or keys has at most 16 MB';
const topology = 'a topology file has at most 512 KB';
const nodeFile = 'a text file of a node has at most 64 MB';

/** The command line, in which FILE is the input and DIR its folder; the refusal; and the name that the file needs. */
type Row = readonly [line: string, refusal: string, name?: string];

/** The rows for each flag, and for the operands of each command. */
const table: Readonly<Record<string, readonly Row[]>> = {
  '--cacert': [
    [`check ${seed} --tls --cacert FILE`, tlsFile],
    ['up --detach --dir new --tls --cacert FILE --cert small --key small', tlsFile],
  ],
  '--cert': [
    [`check ${seed} --tls --insecure --cert FILE --key small`, tlsFile],
    ['up --detach --dir new --tls --cacert small --cert FILE --key small', tlsFile],
  ],
  '--key': [
    [`check ${seed} --tls --insecure --cert small --key FILE`, tlsFile],
    ['up --detach --dir new --tls --cacert small --cert small --key FILE', tlsFile],
  ],
  '--cacertdir': [[`check ${seed} --tls --cacertdir DIR`, 'contains no PEM certificates']],
  '--from-cacert': [[`verify ${seed} --from 127.0.0.1:2 --from-tls --from-cacert FILE`, tlsFile]],
  '--from-cert': [
    [`verify ${seed} --from 127.0.0.1:2 --from-tls --from-cert FILE --from-key small`, tlsFile],
  ],
  '--from-key': [[`verify ${seed} --from 127.0.0.1:2 --from-tls --from-cert small --from-key FILE`, tlsFile]],
  '--zones': [[`check ${seed} --zones FILE`, topology]],
  '--range-file': [[`restore DIR ${seed} --range-file FILE`, 'a list of slots has at most 512 KB']],
  '--config': [['up --detach --dir new --config FILE', 'a configuration file has at most 512 KB']],
  '--dir': [['down --dir DIR', 'a manifest has at most 16 MB', 'cluster.json']],
  apply: [['apply FILE', topology]],
  create: [['create FILE', topology, 'cluster.yaml']],
  diff: [['diff FILE', topology]],
  node: [
    ['node FILE', nodeFile],
    ['node --include FILE', nodeFile],
    ['node --port 0 --unixsocket socket --aclfile FILE', nodeFile],
  ],
};

/** These name what trib writes, or a backup, whose files must be regular ones and are tested below. */
const others = ['--plan', '--state-dir', 'backup', '--from', 'restore', 'verify'];

it('has a row for every flag and operand that names a file or a folder', async () => {
  const isPath = (text: unknown): boolean => /\b(?:FILE|DIR)\b/.test(String(text));
  const names: string[] = [];
  for (const [id, load] of Object.entries(commands)) {
    const { usage, flags, baseFlags } = await load();
    if (isPath(usage)) names.push(id);
    for (const [name, flag] of Object.entries({ ...baseFlags, ...flags }))
      if (flag.type === 'option' && isPath(flag.helpValue)) names.push(`--${name}`);
  }
  expect(names).toContain('--cacert');
  expect(names.filter((name) => !(name in table) && !others.includes(name))).toEqual([]);
});

it('lists every limit in the reference', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/reference/limits.md'), 'utf8');
  for (const { kind, text } of Object.values(limits)) expect(page).toContain(`| ${kind} | ${text} |`);
});

function writeOversized(file: string): void {
  writeFileSync(file, '');
  truncateSync(file, 1024 ** 3);
}

/** Runs a command line in a new folder, with the input that `write` makes. */
function run(line: string, name: string, write: (file: string) => void): Promise<Ran> {
  const cwd = tempDir();
  const dir = join(cwd, 'input');
  mkdirSync(dir);
  writeFileSync(join(cwd, 'small'), rootCertificates[0] ?? '');
  write(join(dir, name));
  const words = line.split(' ').map((word) => ({ FILE: join(dir, name), DIR: dir })[word] ?? word);
  return trib(words, { cwd, env });
}

describe.skipIf(process.platform === 'win32')('input above its limit is refused', () => {
  describe.each([
    ['an endless file', (file: string) => symlinkSync('/dev/zero', file)],
    ['an oversized file', writeOversized],
  ])('%s', (_, write) => {
    it.each(
      Object.values(table)
        .flat()
        .map(([line, refusal, name = 'file']) => [line, refusal, name]),
    )('%s', async (line, refusal, name) => {
      const { code, stdout, stderr } = await run(line, name, write);
      expect(stdout + stderr).toContain(refusal);
      expect([1, 2]).toContain(code);
    });
  });

  it.each([
    [`--askpass ${seed}`, 'check', 2, 'a password or an answer has at most 1 MB'],
    ['-', 'node', 1, nodeFile],
    [`call ${seed} set key -x`, '--cluster', 2, 'an argument has at most 512 MB'],
    [`${seed} --pass-command 'cat /dev/zero'`, 'check', 4, 'a password or an answer has at most 1 MB'],
  ])('endless standard input or output: %s', async (words, command, code, refusal) => {
    const script = `exec "$0" "$1" ${command} ${words} </dev/zero`;
    const shell = startProgram('sh', ['-c', script, process.execPath, tribScript], {
      env,
      timeoutMs: 60_000,
    });
    expectFailure(await shell.ended, code, refusal);
  });

  it('a plan that is nested deeply', async () => {
    const input = `{"format":"trib-plan","version":${'['.repeat(200_000)}${']'.repeat(200_000)}}`;
    expectFailure(await trib(['apply', '-'], { input, env }), 2, 'has at most 64 levels of nesting');
  });

  it.each(['--masters 501', '--sentinel --sentinels 500 --replicas 500'])('up %s', async (flags) => {
    // These nodes do not fit into the range of ports, so none starts even if the limit is not enforced.
    const ran = await run(`up --detach --dir new --port 65535 ${flags}`, 'file', () => {});
    expectFailure(ran, 2, 'a local cluster has at most 1000 processes');
  });

  describe.each([`restore DIR ${seed} --yes`, `verify ${seed} --from DIR`])('%s', (line) => {
    const packed = gzipSync(Buffer.alloc(1024 ** 2));
    const writePacked = (file: string) => writeFileSync(file, Buffer.concat(Array(1024).fill(packed)));
    it.each([
      ['backup.json', writeOversized],
      ['nodes.json', writeOversized],
      ['backup.json.gz', writePacked],
      ['appendonly.aof.manifest', writeOversized],
    ])('%s', async (name, write) => {
      expectFailure(await run(line, name, write), 1, 'a manifest has at most 16 MB');
    });
  });
});
