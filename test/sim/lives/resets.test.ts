/** A reset can arrive while a socket is still connecting. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../src/testing/index.ts';
import { startTrib } from '../world/trib.ts';
import { simulate } from '../world/world.ts';

it.each([1, 3, 5, 7, 9])('add-node outlasts a reset of its connection %i before that is open', (count) =>
  simulate(count, async (world) => {
    const { nodes, spares } = await startCluster({ masters: 3, spares: 1 });
    const trib = startTrib(world, ['add-node', `${spares[0]?.address}`, `${nodes[0]?.address}`]);
    const connect = world.network.connect.bind(world.network);
    let left = count;
    world.network.connect = (...args) => {
      const socket = connect(...args);
      if (socket.owner === trib.owner && --left === 0) socket.reset();
      return socket;
    };
    expect(await trib.exited).toMatchObject({ code: 0 });
    expect(left).toBeLessThanOrEqual(0);
  }),
);
