import { join } from 'node:path';
import { expect, it } from 'vitest';
import { at, output, useSetUp } from './data.shared.ts';
import {
  expectStrings,
  expectTenKeys,
  hideRestart,
  resumeAndRestore,
  slotsOf,
  startStoppedMove,
  startWithState,
} from './moves.shared.ts';

useSetUp();

const release = '2.0.0-cab21e81';

it('resume recovers the copies of a journal that has them as raw bytes', async () => {
  // The target has lost the keys that it had received, and the source has saved without them.
  const { env } = await startStoppedMove(`${release}/copies`);
  await resumeAndRestore(env);
  expect(await slotsOf(1)).toBe('0-3999 5461-10922');
  await expectStrings();
});

it('a plan moves its slots', async () => {
  const { copy, env } = await startWithState(`${release}/plan`);
  await output(['apply', join(copy, 'plans/reshard.json'), '--yes'], env);
  expect(await slotsOf(1)).toBe('0-3999 5461-10922');
  await expectStrings();
});

it('a sync overwrites the copies that its state knows, without --replace-target', async () => {
  const { copy, env } = await startWithState(`${release}/sync`);
  await hideRestart(copy, 'state/trib/sync');
  await expectTenKeys(1, 0, 'old');
  await output(['sync', at(1), '--from', at(0), '--standalone', '--once', '--yes'], env);
  await expectTenKeys(1, 0, 'new');
});
