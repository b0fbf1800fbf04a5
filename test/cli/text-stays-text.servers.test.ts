/** Puts quotes, spaces, substitutions and escapes into the text that trib repeats, and has real shells read its advice. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { lineWithAccess, textWithAccess } from '../../src/cli/access/advised-access.ts';
import { paintFor, plainPaint, printable, signsFor } from '../../src/cli/views/style.ts';
import { notice } from '../../src/cli/views/terminal/text.ts';
import { redisCli } from '../../src/cluster/remedies/remedy.ts';
import { advice } from '../../src/core/advice.ts';
import { say } from '../../src/core/text.ts';
import { moveCount } from '../helpers/programs/reshards.ts';
import { outputOf, trib } from '../helpers/programs/run.ts';
import { startCluster } from '../helpers/servers/clusters.ts';
import { needs } from '../helpers/servers/engines.ts';

const seed = 42;
const pieces = [
  ...`a7'"\\ ;|&*~!#=é{}`,
  '  ',
  '$(false)',
  '$HOME',
  '`',
  '`trib ',
  '\n',
  '\r',
  '\t',
  '\x1b[8m',
  '\x1b]0;x\x07',
  '\x9b',
  '\x7f',
];
const odd = fc
  .array(fc.constantFrom(...pieces), { minLength: 1, maxLength: 6 })
  .map((parts) => parts.join(''));
// biome-ignore lint/suspicious/noControlCharactersInRegex: these must not be written
const controls = /[\x00-\x08\x0b-\x1f\x7f-\x9f]/;

/** The words of each line, as the shell passes them to the program. */
async function readBy(shell: string, lines: readonly string[]): Promise<string[][]> {
  const show = (name: string): string => `${name}() { printf '%s\\0' ${name} "$@"; printf '\\1'; }`;
  const input = [show('trib'), show('redis-cli'), ...lines].join('\n');
  const output = await outputOf(shell, [], { input, env: { LC_ALL: 'C.UTF-8' } });
  return output
    .split('\x01')
    .slice(0, -1)
    .map((line) => line.split('\0').slice(0, -1));
}

describe(`odd text (seed ${seed})`, async () => {
  const samples = await fc.sample(fc.record({ path: odd, host: odd, user: odd, zone: odd, key: odd }), {
    seed,
    numRuns: 300,
  });

  it.each(['bash', 'zsh'])(
    'is read by %s as the intended words, from a narrow terminal and from JSON',
    async (shell) => {
      const style = { isTerminal: true, width: 40, paint: plainPaint, signs: signsFor({}) };
      const cases = samples.flatMap(({ path, host, user, zone, key }): [string, string[]][] => {
        const sides = { cluster: { addresses: ['a:1'], settings: { user, tls: true, cacert: path } } };
        const flags = ['--user', user, '--tls', '--cacert', path];
        const message = textWithAccess(
          say`Zone ${zone} is down: ${advice`trib failover ${host}:1 --away-from ${zone}`}.`,
          sides,
        );
        const onTerminal = printable(notice('error', message, style).at(-1) ?? '');
        const remedy = { command: lineWithAccess(advice`trib restore ${path}`, sides) };
        return [
          [
            onTerminal.slice(onTerminal.lastIndexOf('trib failover ')),
            ['trib', 'failover', `${host}:1`, '--away-from', zone, ...flags],
          ],
          [JSON.parse(JSON.stringify(remedy)).command, ['trib', 'restore', path, 'a:1', ...flags]],
          [
            lineWithAccess(redisCli({ address: { host, port: 1 } }, 'del', key), sides),
            ['redis-cli', '-h', host, '-p', '1', ...flags, 'del', key],
          ],
        ];
      });
      const lines = cases.map(([line]) => line);
      expect(lines.filter((line) => /\p{Cc}/u.test(line))).toEqual([]);
      expect(await readBy(shell, lines)).toEqual(cases.map(([, words]) => words));
    },
  );

  it('loses its escapes where it is written, and trib keeps its colours', () => {
    const paint = paintFor(true, true, {});
    for (const { zone } of samples) {
      const written = printable(paint('red', zone));
      expect([written.slice(0, 5), written.slice(-5)]).toEqual(['\x1b[31m', '\x1b[39m']);
      expect(written.slice(5, -5)).not.toMatch(controls);
    }
  });

  it('in zones, user names, keys and paths reaches no output as an escape', needs('valkey-9'), async () => {
    await using live = await startCluster(6, { engine: 'valkey-9', replicas: 1 });
    const text = `x'"$(false)\x1b[8m\x1b]0;x\x07\x9b`;
    for (const index of [0, 1]) await live.call(index, 'CONFIG', 'SET', 'availability-zone', text);
    await live.call(2, 'CONFIG', 'SET', 'availability-zone', 'b');
    await live.call(0, 'ACL', 'SETUSER', text, 'on', 'nopass');
    const [first = '', second = ''] = live.addresses;
    for (const words of [
      ['check', first],
      ['export', first],
      ['locate', first, text],
      ['failover', first, '--away-from', `${text}?`],
      [...moveCount(first, first, second, 1), '--dry-run', '--plan', `${live.dir}/${text}`],
    ]) {
      for (const mode of [[], ['--json']]) {
        const { stdout, stderr } = await trib([...words, ...mode]);
        expect(stdout + stderr, words[0]).toContain('$(false)');
        expect(stdout + stderr, words[0]).not.toMatch(controls);
        if (mode.length > 0) expect(JSON.parse(stdout)).toBeTypeOf('object');
      }
    }
  });
});
