/** Backups and restores of what is not a plain RDB file of a known version: future formats and append only files. */
import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freePorts } from '../../src/core/ports.ts';
import { systemRandom } from '../../src/core/random.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { outputOf, tribScript } from '../helpers/programs/run.ts';
import {
  describeOn,
  isRedis6,
  needs,
  programOf,
  serversAnd,
  type TestEngine,
} from '../helpers/servers/engines.ts';
import {
  dataFoldersOf,
  newFolder,
  refusalOf,
  restoreFrom,
  useSetUp,
  values,
} from './restore-sources.shared.ts';

useSetUp();

/** Runs the commands of the refusal, and restores their result. */
async function followAdvice(path: string, engine: TestEngine): Promise<void> {
  const { hint = '' } = await refusalOf(path);
  const [port] = await freePorts(1, systemRandom);
  const server = engine === 'bundled' ? `${process.execPath} ${tribScript} node` : programOf(engine);
  const script = hint
    .split('\n')
    .filter((line) => line.startsWith('  '))
    .join('\n')
    .replace('redis-server', server)
    .replace(/cluster-port \d+/, `cluster-port ${port}`);
  const TMPDIR = newFolder();
  await outputOf('bash', ['-c', script], { env: { TMPDIR } });
  expect(await restoreFrom(join(TMPDIR, readdirSync(TMPDIR).join(), 'dump.rdb'))).toBe('');
}

describeOn(['bundled', ...serversAnd('redis-6.2')], (engine) => {
  it('The advised commands convert an append only file', async () => {
    const { data } = await dataFoldersOf(engine);
    await followAdvice(join(data, isRedis6(engine) ? 'appendonly.aof' : 'appendonlydir'), engine);
    expect(await values()).toEqual(['1', '2']);
  });
});

it('The advised commands do not revive a slot that Valkey has flushed', needs('valkey-9'), async () => {
  const { data } = await dataFoldersOf('valkey-9');
  const words = ['cluster', 'flushslot', String(keySlot('b'))].map(
    (word) => `$${word.length}\r\n${word}\r\n`,
  );
  appendFileSync(join(data, 'appendonlydir/appendonly.aof.2.incr.aof'), `*3\r\n${words.join('')}`);
  await followAdvice(data, 'valkey-9');
  expect(await values()).toEqual(['1', null]);
});

it('The advised commands do not revive keys that Redis has trimmed', needs('redis-8.8'), async () => {
  const { data } = await dataFoldersOf('redis-8.8');
  const slot = String(keySlot('b'));
  const words = ['TRIMSLOTS', 'RANGES', '1', slot, slot].map((word) => `$${word.length}\r\n${word}\r\n`);
  appendFileSync(join(data, 'appendonlydir/appendonly.aof.2.incr.aof'), `*5\r\n${words.join('')}`);
  await followAdvice(data, 'redis-8.8');
  expect(await values()).toEqual(['1', null]);
});
