import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import { type Farm, startFarm } from '../../helpers/servers/farm.ts';

describe('a cluster of 1000 nodes', () => {
  let farm: Farm;
  let seed: string;
  beforeAll(async () => {
    farm = await startFarm(1000);
    seed = `127.0.0.1:${farm.nodes[0]?.port}`;
  });
  afterAll(() => farm.stop());

  it('passes a check', async () => {
    const { code, stdout } = await trib(['check', seed, '--json']);
    const { ok, findings, nodes } = JSON.parse(stdout);
    const serious = findings.filter(({ severity }: { severity: string }) => severity !== 'note');
    expect([code, ok, nodes.length, serious]).toEqual([0, true, 1000, []]);
  });

  it('can be rebalanced', async () => {
    const { code, stdout } = await trib([
      'rebalance',
      seed,
      '--weight',
      `${farm.nodes[1]?.id}=3`,
      '--dry-run',
    ]);
    expect([code, stdout]).toEqual([0, expect.stringContaining(`to 127.0.0.1:${farm.nodes[1]?.port}`)]);
  });
});
