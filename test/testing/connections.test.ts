/** How the nodes of a test tell each other from clients. */
import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { systemClock } from '../../src/core/clock.ts';
import { Connections, PortBook } from '../../src/testing/in-process/connections.ts';

function socketAt(localPort: number, remotePort: number): Socket & { isDestroyed: boolean } {
  const socket = Object.assign(new EventEmitter(), {
    localPort,
    remotePort,
    isDestroyed: false,
    destroy() {
      socket.isDestroyed = true;
    },
  });
  return socket as unknown as Socket & { isDestroyed: boolean };
}

it('does not take a client for a node that connects from the same port to another destination', () => {
  const book = new PortBook<string>();
  const [first, second] = ['first', 'second'].map(
    (name) => new Connections(name, book, systemClock, () => false),
  ) as [Connections<string>, Connections<string>];
  first.connect(17_001, () => socketAt(40_000, 17_001)).emit('connect');
  const [ofNode, ofClient] = [socketAt(17_001, 40_000), socketAt(7001, 40_000)];
  second.accepted(ofNode);
  second.accepted(ofClient);

  second.dropClients();

  expect([ofNode.isDestroyed, ofClient.isDestroyed]).toEqual([false, true]);
});
