import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { TribError } from '../../src/core/errors.ts';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { NewerServer } from '../helpers/fakes/newer-server.ts';
import { advicePattern } from '../helpers/programs/printed-commands.ts';
import { trib } from '../helpers/programs/run.ts';
import { startProgram } from '../helpers/programs/running-program.ts';
import { needs, on, programOf } from '../helpers/servers/engines.ts';
import { freePort, until } from '../helpers/servers/servers.ts';
import { startForTest } from '../helpers/servers/standalone.ts';
import { newFolder, refusalOf, useSetUp } from './restore-sources.shared.ts';

useSetUp();

/** A real file without a checksum, behind a header with an unknown opcode. */
async function newerFileWith(key: string): Promise<string> {
  const dir = newFolder();
  const server = await startForTest('redis-8.8', '--dir', dir, '--rdbchecksum', 'no');
  await server.client.text('HSET', key, 'a', '1');
  await server.client.text('SAVE');
  const file = join(dir, 'dump.rdb');
  writeFileSync(file, `REDIS0079\xf2${readFileSync(file, 'latin1')}`, 'latin1');
  return file;
}

/** Runs the advised line with a "newer" redis-server, which removes that header. */
async function startAdvised({ hint = '' }: TribError): Promise<{ port: number }> {
  const port = await freePort();
  const server =
    'redis-server() { tail -c +11 "$2/dump.rdb" > "$2/real"; exec "$REAL" "$@" --dbfilename real; }';
  const line = /^ {2}.*/m.exec(hint)?.[0].replace(/\d+$/, String(port));
  const env = { TMPDIR: newFolder(), REAL: programOf('redis-8.8') };
  const child = startProgram('bash', ['-c', `${server}\n${line}`], { env });
  onTestFinished(() => child.signal('SIGKILL'));
  await until(() => child.stdout.includes('Ready to accept'), 'the advised server');
  return { port };
}

it('The advised commands restore and verify one file, and several', needs('redis-8.8'), async () => {
  await using same = await startCluster({ masters: 1, ...on('redis-8.8') });
  await using older = await startCluster({ masters: 1 });
  await using other = await startCluster({ masters: 1 });
  const file = await newerFileWith('new:a');
  const refusal = await refusalOf(file);
  const addressOf = ({ nodes }: TestCluster) => `127.0.0.1:${nodes[0]?.port}`;
  expect((await trib(['verify', addressOf(older), '--from', file])).stderr).toContain('redis-server --dir');
  const follow = async (name: string, target: TestCluster, source?: { port: number }): Promise<void> => {
    const lines = Array.from(
      String(refusal.hint).matchAll(new RegExp(advicePattern, 'g')),
      ([, line = '']) => line,
    );
    const line = lines.find((each) => each.startsWith(`trib ${name}`)) ?? '';
    const words = line
      .replace(':6399', `:${source?.port}`)
      .replace('HOST:PORT', addressOf(target))
      .split(' ');
    const ran = await trib([...words.slice(1), ...(name === 'verify' ? [] : ['--yes'])]);
    expect(ran.code, ran.stderr).toBe(0);
  };

  const first = await startAdvised(refusal);
  using newer = await NewerServer.inFrontOf(first);
  for (const name of ['sync', 'verify']) await follow(name, older, newer);
  expect(await older.masterOf('new:a').call('HGET', 'new:a', 'a')).toBe('1');

  const second = await startAdvised(await refusalOf(await newerFileWith('new:b')));
  for (const server of [first, second]) await follow('import', same, server);
  await follow('sync', other, same.nodes[0]);
  expect(await other.masters[0]?.call('DBSIZE')).toBe(2);
});
