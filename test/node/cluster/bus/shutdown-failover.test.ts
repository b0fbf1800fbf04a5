/** SHUTDOWN FAILOVER: a replica takes over from a master that stops, long before the node timeout. */
import { expect, it } from 'vitest';
import { expectHandover, start, useSetUp } from './shutdown-failover.shared.ts';

useSetUp();

it('from a bundled node to a bundled node', () => expectHandover('bundled-process', 'bundled'));

it('SHUTDOWN SAFE stops no master with slots', async () => {
  const [master] = await start('bundled', 'bundled');
  expect(String(await master?.call('SHUTDOWN', 'SAFE'))).toContain('Errors trying to SHUTDOWN');
  expect(String(await master?.call('PING'))).toBe('PONG');
});
