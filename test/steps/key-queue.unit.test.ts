import { expect, it } from 'vitest';
import { KeyQueue } from '../../src/steps/import-keys/key-queue.ts';

const target = { id: 'a', address: { host: '127.0.0.1', port: 7000 } };

it('an ended queue still gives its keys, an abandoned one gives none', async () => {
  const [ended, abandoned] = [new KeyQueue(), new KeyQueue()];
  for (const queue of [ended, abandoned]) queue.add(target, 0, Buffer.from('a'));
  ended.end();
  abandoned.abandon();
  expect(await ended.take(() => 100)).toEqual({ target, database: 0, keys: [Buffer.from('a')] });
  expect(await ended.take(() => 100)).toBeUndefined();
  expect(await abandoned.take(() => 100)).toBeUndefined();
});
