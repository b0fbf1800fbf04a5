/** Measures the longest time that a client waits for a reply of a node while something else runs. */
import { Worker } from 'node:worker_threads';
import { milliseconds, type Row } from './measure.ts';

/** A client that sends the next request after each reply. It has its own thread, so that this one cannot delay it. */
const client = `
  const { parentPort, workerData } = require('node:worker_threads');
  const socket = require('node:net').connect({ port: workerData.port, host: '127.0.0.1', noDelay: true });
  let [sentMs, longestMs, asked] = [0, 0, 0];
  const next = () => workerData.requests[asked++ % workerData.requests.length];
  const ask = () => { sentMs = performance.now(); socket.write(next() + '\\r\\n'); };
  const again = workerData.restMs === 0 ? ask : () => setTimeout(ask, workerData.restMs);
  socket.once('connect', () => { ask(); parentPort.postMessage('ready'); });
  socket.on('data', () => { longestMs = Math.max(longestMs, performance.now() - sentMs); again(); });
  socket.on('error', () => {});
  parentPort.on('message', () => { parentPort.postMessage(longestMs); socket.destroy(); parentPort.close(); });
`;

export interface PauseWatch {
  /** Stops the client and returns its longest wait in ms. */
  end(): Promise<number>;
}

/** Resolves when the client has started. Error replies such as MOVED count as well. */
export function watchPauses(port: number, key: string): Promise<PauseWatch> {
  return watchReplies(port, [`GET ${key}`]);
}

/** Like watchPauses, with any requests in rotation. `restMs` between requests leaves the processor to others. */
export async function watchReplies(
  port: number,
  requests: readonly string[],
  restMs = 0,
): Promise<PauseWatch> {
  const worker = new Worker(client, { eval: true, workerData: { port, requests, restMs } });
  const message = (): Promise<unknown> => new Promise((resolve) => worker.once('message', resolve));
  await message();
  return {
    async end() {
      const longest = message();
      worker.postMessage('end');
      return Number(await longest);
    },
  };
}

/** Compares the pauses of clients while trib and another tool do the same. */
export function pauseRow(name: string, oursMs: number, peerMs: number, idleMs: number): Row {
  const ratio = oursMs / peerMs;
  return {
    name: `longest pause of a client during ${name} (an idle second: ${milliseconds(idleMs)})`,
    ours: milliseconds(oursMs),
    peer: milliseconds(peerMs),
    figure: `${ratio.toFixed(2)} x`,
    goal: '<= 1 x',
    met: ratio <= 1,
  };
}
