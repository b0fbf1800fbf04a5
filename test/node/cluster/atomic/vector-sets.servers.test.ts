/** Atomic migration of slots with vector sets. */
import { expect, it } from 'vitest';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { key, move, useSetUp } from './vector-sets.shared.ts';

useSetUp();

describeOn(['valkey-9'], (server) => {
  it('fails to a server without vector sets, which keeps the slot where it is', async () => {
    const { nodes, state } = await move(['bundled', server, 'bundled']);
    expect(state).toBe('failed');
    expect(await nodes[0]?.text('VCARD', key)).toBe('50');
  }, 60_000);
});
