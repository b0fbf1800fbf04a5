import { expect, it } from 'vitest';
import type { Client } from './client.ts';
import { fromServer } from './scene.ts';

async function run(client: Client, lines: string): Promise<void> {
  for (const line of lines.split('; ').filter(Boolean)) await client.call(...line.split(' '));
}

it('tells keys that a sync is copying from keys that stay behind', async () => {
  await using scene = await fromServer(['bundled', 'bundled']);
  await scene.follow({ match: 'synced:*' });
  await scene.to.call('SET', 'behind', 0);
  let isWriting = true;
  const writing = (async () => {
    for (let index = 0; isWriting; index++)
      await run(scene.from, `INCR synced:hot; INCR behind; SET synced:${index % 5000} x`);
  })();
  const { differences, changing } = await scene.verify({ maxLagMs: 2000 });
  isWriting = false;
  await writing;
  expect(differences).toEqual([{ name: 'behind', kind: 'value' }]);
  expect(changing.filter((name) => name !== 'synced:hot')).toEqual([]);
});
