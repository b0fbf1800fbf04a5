/** The scene of the page on outages. */
import { addresses, createCluster, members, type Scenes, threeShards, untilSuspected } from '../scene.ts';

const masters = members.slice(0, 3);
const moved = addresses('10.0.1.', 3, 6379);

/** Waits until the node refuses clients, because each node notices the outage at its own time. */
function untilRefusing(address: string): string {
  return `until redis-cli -u redis://${address} cluster info | grep -q cluster_state:fail; do sleep 0.1; done`;
}

export const failuresScenes: Scenes = {
  'docs/outage.md': {
    steps: {
      'trib check 10.0.0.1:6379 10.0.0.4:6379 10.0.0.5:6379 10.0.0.6:6379': {
        before: threeShards,
        kills: masters.slice(1),
        afterKills: [
          untilSuspected(2),
          ...[...masters.slice(0, 1), ...members.slice(3, 6)].map(untilRefusing),
        ],
        code: 1,
      },
      [`trib fix ${moved.join(' ')}`]: {
        fresh: members,
        before: [createCluster(masters)],
        moves: [masters, moved],
      },
    },
  },
};
