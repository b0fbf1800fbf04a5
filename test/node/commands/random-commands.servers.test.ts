import { describe, expect, it } from 'vitest';
import { differenceIn } from '../../helpers/compat/differences.ts';
import {
  startDataTrial,
  startHashTrial,
  startRoutingTrial,
  type Trial,
} from '../../helpers/compat/trials.ts';
import { describeOn, needs } from '../../helpers/servers/engines.ts';
import { useStarted } from '../../helpers/servers/use-started.ts';

/** `npm run test:long -- commands` runs any number of rounds. */
const rounds = 16;

function giveTheSame(start: () => Promise<Trial>): void {
  const trial = useStarted(() => start());

  it('give the same replies and data', async () => {
    for (let round = 1; round <= rounds; round++) {
      const difference = await differenceIn(trial(), await trial().begin(round));
      expect(difference?.text, `round ${round}`).toBeUndefined();
    }
  });
}

describe.each([
  ['alone', startDataTrial],
  ['in a cluster with moving slots', startRoutingTrial],
])('random commands on redis-server and a bundled node %s', needs('redis-server'), (_, start) =>
  giveTheSame(start),
);

describeOn(['redis-8', 'valkey-9'], (server) => {
  describe('random commands for hashes on it and a bundled node', () =>
    giveTheSame(() => startHashTrial(server)));
});
