/** A bundled replica of a faulty master: it keeps its data and retries. */

import { describe, expect, it } from 'vitest';
import { needs } from '../../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../../helpers/servers/standalone.ts';

describe('INFO and ROLE', needs('redis-server'), () => {
  const names = (text: string): string[] => text.split('\r\n').map((line) => line.split(':')[0] as string);

  it('have the same fields as in redis-server', async () => {
    const startOne = (engine: 'redis-server' | 'bundled'): Promise<Standalone> =>
      startStandalone(engine, engine === 'bundled' ? ['--compatibility', 'redis-7.0'] : []);
    for (const [one, two] of [
      ['redis-server', 'bundled'],
      ['bundled', 'redis-server'],
    ] as const) {
      await using a = await startOne(one);
      await using b = await startOne(two);
      const same = async (): Promise<void> => {
        expect(names(await a.client.text('INFO', 'replication'))).toEqual(
          names(await b.client.text('INFO', 'replication')),
        );
      };
      await same();
      for (const server of [a, b]) await server.client.text('REPLICAOF', '127.0.0.1', 1);
      await same();
      expect(await a.client.call('ROLE')).toHaveLength(5);
      const [roleOfA, roleOfB] = [await a.client.call('ROLE'), await b.client.call('ROLE')];
      // The state depends on whether a connection attempt is running.
      const withoutState = (role: unknown): unknown[] => (role as unknown[]).filter((_field, i) => i !== 3);
      expect(withoutState(roleOfA)).toEqual(withoutState(roleOfB));
      for (const server of [a, b]) await server.client.text('REPLICAOF', 'NO', 'ONE');
      await same();
    }
  });
});
