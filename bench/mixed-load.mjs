// One client that reads keys of all slots 1,000 times a second. Arguments: a port of the cluster, and the number of keys. When
// standard input ends, prints the 99th percentile of its waits in ms. A wait counts from the time at which the request was due.
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from 'ioredis';

const [port, keys] = process.argv.slice(2).map(Number);
const client = new Cluster([{ host: '127.0.0.1', port }]);
let isOver = false;
process.stdin.resume().once('end', () => (isOver = true));
await client.get('key:0');
process.stdout.write('ready\n');
const waits = [];
for (let dueMs = performance.now(); !isOver; dueMs++) {
  const isEarly = dueMs > performance.now();
  if (isEarly) await sleep(Math.max(0, dueMs - performance.now()));
  const startMs = isEarly ? performance.now() : dueMs;
  const key = `key:${2 * ((waits.length * 7919) % (keys / 2))}`;
  if ((await client.getBuffer(key)) === null) throw new Error(`${key} is missing.`);
  waits.push(performance.now() - startMs);
}
client.disconnect();
process.stdout.write(`${waits.sort((a, b) => a - b)[Math.floor(waits.length * 0.99)]}\n`);
