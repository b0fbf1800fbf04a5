/** Atomic migration of slots with vector sets. */
import { expect, it } from 'vitest';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import { describeOn, type TestEngine } from '../../../helpers/servers/engines.ts';
import type { ClusterMember } from '../../../helpers/servers/mixed-cluster.ts';
import { startMasters, untilEnded } from './migration.shared.ts';

const slot = 100;
const key = `{${slotTags()[slot]}}vectors`;

/** Adds a vector set to the first node and moves its slot to the second one. Returns the final state. */
async function move(engines: readonly TestEngine[]): Promise<{ nodes: ClusterMember[]; state: string }> {
  const mixed = await startMasters(engines);
  const [source, target] = [mixed.member(0), mixed.member(1)];
  for (let n = 0; n < 50; n++)
    await source.text('VADD', key, 'VALUES', 2, 1, n, `e${n}`, 'NOQUANT', 'SETATTR', `{"n":${n}}`);
  const command = ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', await target.id()];
  expect(await source.text(...command)).toBe('OK');
  return { nodes: [source, target], state: await untilEnded(source) };
}

describeOn(['bundled'], () => {
  it('moves vector sets between bundled nodes', async () => {
    const { nodes, state } = await move(['bundled', 'bundled', 'bundled']);
    expect(state).toBe('success');
    expect(await nodes[1]?.text('VCARD', key)).toBe('50');
    expect(await nodes[1]?.text('VGETATTR', key, 'e7')).toBe('{"n":7}');
    expect(await nodes[1]?.text('VSIM', key, 'ELE', 'e7', 'COUNT', 1)).toBe('e7');
  });
});

describeOn(['valkey-9'], (server) => {
  it('fails to a server without vector sets, which keeps the slot where it is', async () => {
    const { nodes, state } = await move(['bundled', server, 'bundled']);
    expect(state).toMatch(/^failed/);
    expect(await nodes[0]?.text('VCARD', key)).toBe('50');
  });
});
