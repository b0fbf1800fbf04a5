import { expect, it } from 'vitest';
import { encodeCommands } from '../../src/client/command.ts';
import { pipelineOf, pipelineWithKeys } from '../../src/transfer/live/pipelines.ts';
import { fc, forAll } from '../helpers/data/for-all.ts';

it('encodes the same commands for all keys like any other pipeline', async () => {
  const keys = fc.array(fc.tuple(fc.uint8Array({ maxLength: 1200, size: 'max' }), fc.boolean()));
  const kinds = fc.subarray([['DUMP'], ['PEXPIRETIME'], ['MEMORY', 'USAGE']], { minLength: 1 });
  await forAll([keys, kinds], (pairs, commands) => {
    const requests = pairs.map(([bytes, isAsking]) => ({
      db: 0,
      key: Buffer.from(bytes).latin1Slice(),
      commands: commands.map((command) => [...command, Buffer.from(bytes)]),
      importer: isAsking ? { id: 'a', address: { host: '127.0.0.1', port: 7000 } } : undefined,
    }));
    const expected = pipelineOf(requests);
    const { length, bytes } = pipelineWithKeys(requests, commands);
    expect([length, bytes.latin1Slice()]).toEqual([expected.length, encodeCommands(expected).latin1Slice()]);
  });
});
