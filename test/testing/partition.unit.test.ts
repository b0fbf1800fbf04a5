/** Holds the packets of a node that is cut off. */
import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { VirtualClock } from '../../src/core/virtual-clock.ts';
import { Connections, PortBook } from '../../src/testing/in-process/connections.ts';

it('The packets of a node stay behind a partition when it closes its link', () => {
  const book = new PortBook<string>();
  let isCut = true;
  const connections = new Connections('node', book, new VirtualClock(), (peer) => isCut && peer === 'caller');
  const closeAtCaller = book.addConnection(40_000, 17_000, 'caller');
  const socket = Object.defineProperties(new Socket(), {
    remotePort: { value: 40_000 },
    localPort: { value: 17_000 },
  });
  const received: unknown[] = [];
  connections.accepted(socket.on('data', (packet) => received.push(packet)));

  socket.emit('data', 'PING');
  closeAtCaller();
  socket.emit('end');
  expect(received).toEqual([]);
  isCut = false;
  connections.release();
  expect(received).toEqual(['PING']);
});
