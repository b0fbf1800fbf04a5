/** Sends packets of the cluster bus in the name of a node, to simulate delayed packets. */
import { connect } from 'node:net';
import { encodeMessage } from '../../../src/protocol/bus/encode.ts';
import { nodeFlag } from '../../../src/protocol/bus/wire.ts';
import type { NodeLine } from '../../../src/protocol/text/nodes.ts';

/** Sends a PING of a master that claims these slots. Resolves when the listener has processed it. */
export function sendPing(sender: NodeLine, slots: Iterable<number>, listenerBusPort: number): Promise<void> {
  const bitmap = new Uint8Array(2048);
  for (const slot of slots) bitmap[slot >> 3] = (bitmap[slot >> 3] ?? 0) | (1 << (slot & 7));
  const packet = encodeMessage(
    {
      sender: sender.id,
      port: sender.port,
      busPort: sender.busPort,
      plainPort: 0,
      ip: '',
      currentEpoch: sender.configEpoch,
      configEpoch: sender.configEpoch,
      slots: bitmap,
      offset: 0,
      masterId: undefined,
      flags: nodeFlag.master,
      stateOk: true,
      messageFlags: 0,
    },
    { type: 'ping', gossip: [], hostname: '' },
  );
  return new Promise((resolve, reject) => {
    const send = (): void => {
      const socket = connect({ host: '127.0.0.1', port: listenerBusPort }, () => socket.write(packet));
      socket.once('error', (error) => {
        socket.off('close', send);
        reject(error);
      });
      // The listener closes this connection if the node itself connects at the same moment.
      socket.once('close', send);
      // The listener replies with a PONG in the same event loop iteration in which it processes the PING.
      socket.once('data', () => {
        socket.off('close', send).destroy();
        resolve();
      });
    };
    send();
  });
}
