/** What the tests of reshard.*test.ts share. */
import type { ReshardRequest } from '../../../src/operations/reshard/plan.ts';
import { defaultMoveOptions } from '../../../src/plan/plan.ts';
import { idOf } from '../../helpers/fakes/views.ts';

export const request = (
  target: number,
  slots: number,
  sources: readonly number[] | 'all' = 'all',
): ReshardRequest => ({
  slots,
  targetId: idOf(target),
  sourceIds: sources === 'all' ? 'all' : sources.map(idOf),
  options: defaultMoveOptions,
});
