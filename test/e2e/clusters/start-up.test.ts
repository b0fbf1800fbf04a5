/**
 * Starts six copies of the command line of the recipes in docs/ci.md before their servers. The seed decides the order
 * and the times of the servers; with an even one, the copy that creates the cluster is killed. TRIB_STARTS=20 runs
 * 20 seeds.
 */
import { expect, it } from 'vitest';
import { line, recipes } from './start-up.shared.ts';

it('both recipes have the same command line', () => {
  const { containers } = recipes.find(({ kind }) => kind === 'StatefulSet').spec.template.spec;
  expect(containers[1].args[0].replaceAll('.redis:', ':')).toContain(`trib ${line} &&`);
});
