/** Tests imports between all pairs of servers: keys that the target cannot read are refused. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TribError } from '../../src/core/errors.ts';
import { importKeys } from '../../src/operations/import/run.ts';
import type { RawConnection } from '../helpers/clients/raw-connection.ts';
import { allEngines, isInTier, needs, type TestEngine, titleOf } from '../helpers/servers/engines.ts';
import { oneMaster } from '../helpers/servers/one-master.ts';
import type { Servers } from '../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';

const sources = new Map<TestEngine, Standalone>();
afterAll(async () => {
  for (const source of sources.values()) await source.stop();
});

async function sourceOf(engine: TestEngine): Promise<Standalone> {
  const source = sources.get(engine) ?? (await startStandalone(engine));
  sources.set(engine, source);
  return source;
}

async function load(client: RawConnection): Promise<void> {
  await client.text('FLUSHALL');
  await client.text('SET', 'string', 'x'.repeat(100));
  await client.text('SET', 'ends', '1', 'PX', 3_600_000);
  await client.text('RPUSH', 'list', 'a', 'b', 'c');
  await client.text('SADD', 'set', '1', '2', '3');
  await client.text('ZADD', 'zset', '1.5', 'm');
  await client.text('HSET', 'hash', 'f', 'v');
  await client.text('XADD', 'stream', '1-1', 'f', 'v');
}

const readers = [
  ['GET', 'string'],
  ['GET', 'ends'],
  ['LRANGE', 'list', 0, -1],
  ['SMEMBERS', 'set'],
  ['ZRANGE', 'zset', 0, -1, 'WITHSCORES'],
  ['HGETALL', 'hash'],
  ['XRANGE', 'stream', '-', '+'],
] as const;

const contents = (client: RawConnection): Promise<unknown[]> =>
  client.pipeline(readers.map((words) => [...words]));

function itImports(targetEngine: TestEngine, sourceEngines: readonly TestEngine[]): void {
  let target: Servers & { readonly client: RawConnection };
  beforeAll(async () => {
    target = await oneMaster(targetEngine);
  });
  afterAll(() => target?.stop());

  for (const sourceEngine of sourceEngines)
    describe(`on ${titleOf(sourceEngine)}`, needs(sourceEngine), () => {
      it(`trib import accepts readable keys from ${titleOf(sourceEngine)}, and refuses others before a key moves`, async () => {
        const { client, port } = await sourceOf(sourceEngine);
        await load(client);
        await target.client.text('FLUSHALL');
        const payload = (await client.call('DUMP', 'string')) as Buffer;
        const isRead = !((await target.client.call('RESTORE', 'string', 0, payload)) instanceof Error);
        await target.client.text('FLUSHALL');
        const before = await contents(client);

        const seeds = [{ host: '127.0.0.1', port: target.nodes[0]?.port ?? 0 }];
        const run = async (): Promise<void> => {
          for await (const event of importKeys({ seeds, source: { host: '127.0.0.1', port } }))
            if (event.type === 'finished') expect(event).toMatchObject({ ok: true, keys: readers.length });
        };
        if (isRead) {
          await run();
          expect(await contents(target.client)).toEqual(before);
          expect(Number(await target.client.text('PTTL', 'ends'))).toBeGreaterThan(3_500_000);
          expect(await client.text('DBSIZE')).toBe('0');
        } else {
          const error = await run().catch((reason: unknown) => reason);
          expect(error).toBeInstanceOf(TribError);
          expect((error as TribError).message).toMatch(
            /^((Redis|Valkey) [\d.]+|bundled node) \(127.0.0.1:\d+\) writes keys in a format that ((Redis|Valkey) [\d.]+|bundled node) \(127.0.0.1:\d+\) cannot read\.$/,
          );
          expect(await target.client.text('DBSIZE')).toBe('0');
          expect(await contents(client)).toEqual(before);
        }
      });
    });
}

for (const target of allEngines) {
  const sourceEngines = allEngines.filter((source) => isInTier(target, source));
  if (sourceEngines.length > 0)
    describe(`on ${titleOf(target)}`, needs(target), () => itImports(target, sourceEngines));
}
