/** Makes a command for --exec that lets the test restart the node, and ends when the test has done so. */

import { onTestFinished } from 'vitest';
import { quoted } from '../../../src/core/shell-words.ts';
import { listen } from '../fakes/listen.ts';

interface Order {
  readonly host: string;
  readonly port: number;
  readonly id: string;
}

export async function startSupervisor(
  restart: (order: Order, count: number) => Promise<void>,
  onFinished = onTestFinished,
): Promise<{ readonly command: string; readonly orders: readonly Order[] }> {
  const orders: Order[] = [];
  const { port, stop } = await listen((socket) => {
    socket.once('data', async (line) => {
      const [host = '', port, id = ''] = String(line).split(' ');
      const order = { host, port: Number(port), id };
      await restart(order, orders.push(order));
      socket.end('output of the command\n');
    });
  });
  onFinished(stop);
  const script = `const s = net.connect(${port}, "127.0.0.1"); s.write(process.argv[1]); s.pipe(process.stdout)`;
  return {
    command: `${quoted(process.execPath)} -e ${quoted(script)} "$TRIB_NODE_HOST $TRIB_NODE_PORT $TRIB_NODE_ID"`,
    orders,
  };
}
