/** Output of `trib failover`. */

import type { Output } from '../../cli/views/output.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { nameOfRef, type Step } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { mention } from '../../protocol/text/addresses.ts';

export const output: Output = {
  stop: {
    from: 'failover-started',
    stopping:
      'Cancelling the failover, or finishing it if a replica is being promoted.\nPress Ctrl-C again to exit at once; writes can then be lost, and the replicas may keep a changed replica-priority.',
    stopped: say`Stopped. The Sentinels may finish the failover, and what the old master accepts until they make it a replica is lost.\nSee the roles and the replica-priority of each server: ${advice`trib nodes`}`,
  },
  pipe: { success: 'The replica is now the master.' },
  terminal: {
    preview({ steps }) {
      const length = promotedBy(steps).length + stepsOf(steps, 'sentinel-failover').length;
      return {
        heading: length === 0 ? 'No failover is needed' : `Promote ${counted(length, 'replica')}`,
        steps: 'if-several',
      };
    },
    ending(_, steps) {
      const names = promotedBy(steps);
      return names.length > 1
        ? `Promoted ${names.length} replicas in`
        : say`${names[0] ? mention(names[0]) : 'The replica'} is now the master in`;
    },
  },
};

/** For --away-from, or else for --spread. */
export function placementOutput(awayFrom: string | undefined): Output {
  const result = awayFrom === undefined ? 'The masters are spread.' : `${awayFrom} serves no slots.`;
  return { ...output, pipe: { success: result } };
}

function promotedBy(steps: readonly Step[]): string[] {
  return stepsOf(steps, 'failover').map(({ replica }) => nameOfRef(replica));
}
