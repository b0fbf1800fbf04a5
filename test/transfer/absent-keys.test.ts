/** Questions about a key that was listed a moment ago, and has expired or was deleted since. */
import { describe, expect, it } from 'vitest';
import { NotNow, ReplyError } from '../../src/client/command.ts';
import { KeyList } from '../../src/client/key-list.ts';
import { hintText } from '../../src/core/advice.ts';
import { rendered } from '../../src/core/render.ts';
import type { Flow } from '../../src/preflight/facts.ts';
import { StreamFinder } from '../../src/preflight/streams.ts';
import { askSizes } from '../../src/survey/key-samples.ts';
import { KeySizes } from '../../src/transfer/migrate/key-sizes.ts';
import { whatToCheck } from '../../src/transfer/migrate/migrate.ts';
import { askWrittenVersion } from '../../src/transfer/readable/format.ts';
import { serve } from '../helpers/fakes/scripted-node.ts';

const ask = '-ASK 1 127.0.0.1:7001\r\n';
const scan = '*2\r\n$1\r\n0\r\n*2\r\n$4\r\ngone\r\n$4\r\nhere\r\n';
const keys = [Buffer.from('gone'), Buffer.from('here')];

describe('The size of a key', () => {
  const sizesAfter = async (reply: string) => {
    const replies = { 'MEMORY USAGE gone': reply, 'MEMORY USAGE here': ':70\r\n' };
    const { client, context } = await serve('7.4.0', '', replies);
    const sizes = new KeySizes({ source: client, stream: client }, await client.info(), context, () => {});
    return {
      forMove: async () => (await sizes.of([KeyList.of(keys)], 0))[0]?.bytes,
      forPlan: () => askSizes(client, keys, true),
    };
  };

  it.each([ask, '$-1\r\n'])('is 0 after the reply %j', async (reply) => {
    const { forMove, forPlan } = await sizesAfter(reply);
    expect(await forMove()).toEqual([0, 70]);
    expect(await forPlan()).toEqual([0, 70]);
  });

  it('is unknown while the cluster is down', async () => {
    const { forMove, forPlan } = await sizesAfter('-CLUSTERDOWN The cluster is down\r\n');
    await expect(forMove()).rejects.toThrow(NotNow);
    expect(await forPlan()).toEqual([undefined, 70]);
  });
});

describe('The search for trimmed streams', () => {
  const findAfter = async (reply: string, info = 'cmdstat_xreadgroup:calls=1') => {
    const { client } = await serve('8.8.0', info, {
      SCAN: scan,
      'XINFO STREAM gone': reply,
      'XINFO STREAM here': '*2\r\n$6\r\ngroups\r\n:0\r\n',
    });
    const step = { kind: 'move-slots', slots: [{ first: 0, last: 16_383 }] };
    const source = { id: 'a', name: 'A', info: await client.info() };
    return new StreamFinder().find(
      [{ step, way: 'atomic', source, target: source, keys: 2 } as unknown as Flow],
      () => client,
    );
  };

  it.each([ask, '-ERR no such key\r\n'])('leaves out a stream after the reply %j', async (reply) => {
    expect(await findAfter(reply)).toEqual([]);
  });

  it.each([
    ['has started empty', 'rdb_last_load_keys_loaded:0', []],
    ['has loaded keys', 'rdb_last_load_keys_loaded:5', ['trimmed']],
    ['has an append only file', 'rdb_last_load_keys_loaded:0\r\naof_enabled:1', ['trimmed']],
    ['was a replica', 'rdb_last_load_keys_loaded:0\r\nsecond_repl_offset:15', ['trimmed']],
    ['has run XDEL', 'rdb_last_load_keys_loaded:0\r\ncmdstat_xdel:calls=1', ['emptied']],
  ])('judges by INFO if it cannot look at a master that %s', async (_, info, kinds) => {
    expect((await findAfter('-NOPERM no permissions\r\n', info)).map(({ kind }) => kind)).toEqual(kinds);
  });

  it('suspects a master that denies XINFO', async () => {
    expect(await findAfter('-NOPERM no permissions\r\n')).toEqual([{ source: 'A', kind: 'trimmed' }]);
  });
});

it('The format of an unknown release is read from a key that still exists', async () => {
  const { client } = await serve('99.0.0', 'db0:keys=2,expires=1', {
    FUNCTION: '-ERR unknown command\r\n',
    SCAN: scan,
    'MEMORY USAGE gone': '$-1\r\n',
    'MEMORY USAGE here': ':70\r\n',
    'DUMP gone': '$-1\r\n',
    'DUMP here': `$12\r\n\0\0\x1e${'\0'.repeat(9)}\r\n`,
  });
  expect(await askWrittenVersion(client, await client.info())).toBe(30);
});

it('The hint after a lasting failure names the network only if MIGRATE has lost its connection', () => {
  const hintAfter = (reply: string) =>
    rendered(
      hintText(whatToCheck(new NotNow(reply, { cause: new ReplyError(reply) }), 'Check the network.')),
    );
  expect(hintAfter('IOERR error or timeout connecting to the client')).toBe('Check the network.');
  expect(hintAfter('CLUSTERDOWN The cluster is down')).toContain('trib check');
});
