import { expect, it } from 'vitest';
import { trib } from '../helpers/programs/run.ts';
import { startAlone } from '../helpers/servers/clusters.ts';
import { fileOf } from './topology.shared.ts';

it('swaps the roles of bundled nodes', async () => {
  const live = await startAlone(2, { engine: 'bundled', nodeTimeoutMs: 1000 });
  try {
    const before = await fileOf(live, 'before.yaml', 'nodes:\n  - n1\n  - { address: n2, replica-of: n1 }\n');
    const after = await fileOf(live, 'after.yaml', 'nodes:\n  - n2\n  - { address: n1, replica-of: n2 }\n');
    expect((await trib(['apply', before, '--yes', '--allow-few-masters'])).code).toBe(0);
    const swapped = await trib(['apply', after, '--yes', '--allow-few-masters']);
    expect([swapped.code, swapped.stderr]).toEqual([0, '']);
    expect((await trib(['diff', after])).code).toBe(0);
  } finally {
    await live.stop();
  }
});
