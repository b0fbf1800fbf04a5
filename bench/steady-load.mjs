// A light application: ten requests each 2 ms. Arguments: the port, then the command. When standard input ends, prints
// the 99th percentile of its waits in ms. A wait includes the time for which earlier requests have held it back.
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const [port, command] = process.argv.slice(2);
const socket = connect({ host: '127.0.0.1', port: Number(port), noDelay: true });
let isOver = false;
process.stdin.resume().once('end', () => (isOver = true));
await once(socket, 'connect');
process.stdout.write('ready\n');
const waits = [];
for (let dueMs = performance.now(); !isOver; dueMs += 2) {
  const isEarly = dueMs > performance.now();
  if (isEarly) await sleep(Math.max(0, dueMs - performance.now()));
  const startMs = isEarly ? performance.now() : dueMs;
  socket.write(`${`${command}\r\n`.repeat(9)}ECHO end\r\n`);
  for (let text = ''; !text.endsWith('end\r\n');) text += (await once(socket, 'data'))[0];
  waits.push(performance.now() - startMs);
}
socket.destroy();
process.stdout.write(`${waits.sort((a, b) => a - b)[Math.floor(waits.length * 0.99)]}\n`);
