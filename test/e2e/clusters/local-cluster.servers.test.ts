import { describe, expect, it } from 'vitest';
import { needs } from '../../helpers/servers/engines.ts';
import { expectServing, interrupt, upDetached, useSetUp } from './local-cluster.shared.ts';

useSetUp();

describe('trib up --detach', () => {
  it('starts redis-server as well', needs('redis-server'), async () => {
    const { processes } = await upDetached('--engine', 'redis-server');
    expect(processes).toHaveLength(6);
    for (const { port } of processes) await expectServing(port);
  });
});

describe('trib up in the foreground', () => {
  it('A signal during the creation with redis-server leaves nothing behind', needs('redis-server'), () =>
    interrupt('redis-server'),
  );
});
