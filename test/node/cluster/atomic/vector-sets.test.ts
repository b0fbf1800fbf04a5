/** Atomic migration of slots with vector sets. */
import { describe, expect, it } from 'vitest';
import { key, move, useSetUp } from './vector-sets.shared.ts';

useSetUp();

describe('atomic slot migration', () => {
  it('moves vector sets between bundled nodes', async () => {
    const { nodes, state } = await move(['bundled', 'bundled', 'bundled']);
    expect(state).toBe('success');
    expect(await nodes[1]?.text('VCARD', key)).toBe('50');
    expect(await nodes[1]?.text('VGETATTR', key, 'e7')).toBe('{"n":7}');
    expect(await nodes[1]?.text('VSIM', key, 'ELE', 'e7', 'COUNT', 1)).toBe('e7');
  }, 60_000);
});
