/** Reads whole collections from a nearly full node whose heap is twice its maxmemory, and compares with redis-server. */

import { createHash } from 'node:crypto';
import { connect } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { request } from '../../../../src/protocol/resp/encode.ts';
import { RawConnection } from '../../../helpers/clients/raw-connection.ts';
import { needs } from '../../../helpers/servers/engines.ts';
import { nodeReady, runNode } from '../../../helpers/servers/node-process.ts';
import { freePort } from '../../../helpers/servers/servers.ts';
import { startForTest } from '../../../helpers/servers/standalone.ts';

const MAXMEMORY_MB = 32;
/**
 * Node.js 24 keeps its young generation of 64 MB however small the old one is, and garbage that survives
 * there would fill so small a heap by itself. So both generations are scaled down.
 */
const HEAP = [`--max-old-space-size=${2 * MAXMEMORY_MB}`, '--max-semi-space-size=4'];
const BATCH = 1000;
const END = 'end of the replies\r\n';

interface Case {
  /** The commands that add these elements. */
  fill(names: readonly string[]): string[][];
  /** Pipelines, with ";" between commands. */
  readonly ordered: readonly string[];
  /** Only the length of their replies is defined. */
  readonly unordered?: readonly string[];
}

const manyRanges = Array(1500).fill('LRANGE k 0 2500').join(';');
const cases: Record<string, Case> = {
  list: {
    fill: (names) => [['RPUSH', 'k', ...names]],
    ordered: [
      'PING;LRANGE k 0 -1;PING',
      'MULTI;LRANGE k 0 -1;LLEN k;LRANGE k 5 -5;EXEC',
      manyRanges,
      `MULTI;${manyRanges};EXEC`,
      'SORT_RO k ALPHA DESC LIMIT 7 -1',
      "EVAL_RO return(redis.call('lrange','k',0,-1)) 0",
      'RPOP k 400000;BLMPOP 0 1 k LEFT COUNT 9999999',
    ],
  },
  set: {
    fill: (names) => [['SADD', 'k', ...names]],
    ordered: [],
    unordered: ['SMEMBERS k', 'HELLO 3;SUNION k other', 'SRANDMEMBER k -2000000', 'SPOP k 9999999'],
  },
  hash: {
    fill: (names) => [['HSET', 'k', ...names.flatMap((name) => [name, name])]],
    ordered: [],
    unordered: ['HGETALL k', 'HELLO 3;HGETALL k', 'HKEYS k;HVALS k', 'HRANDFIELD k 9999999 WITHVALUES'],
  },
  'sorted set': {
    fill: (names) => [['ZADD', 'k', ...names.flatMap((name) => [name.slice(-3), name])]],
    ordered: [
      'ZRANGE k 0 -1 WITHSCORES',
      'HELLO 3;ZREVRANGE k 0 -1 WITHSCORES',
      'ZINTER 2 k k WITHSCORES',
      'ZMPOP 1 k MAX COUNT 9999999',
    ],
  },
  stream: {
    fill: (names) => names.map((name) => ['XADD', 'k', `${name.slice(4)}-1`, 'field', name]),
    ordered: ['XRANGE k - +', 'XREAD STREAMS k 0', 'HELLO 3;XREAD STREAMS k 0'],
  },
  keys: {
    fill: (names) => [['MSET', ...names.flatMap((name) => [name, name])]],
    ordered: [],
    unordered: ['KEYS *', 'SCAN 0 COUNT 9999999'],
  },
};

/** Returns the length and digest of the replies. Leaves out that of HELLO, which differs between servers. */
function replyTo(port: number, pipeline: string): Promise<{ length: number; digest: string }> {
  const commands = pipeline.split(';').map((command) => request(command.split(' ')));
  if (pipeline.startsWith('HELLO')) commands.unshift('CLIENT REPLY SKIP\r\n');
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1');
    const hash = createHash('sha1');
    let length = 0;
    let tail = '';
    socket.on('data', (chunk: Buffer) => {
      hash.update(chunk);
      length += chunk.length;
      tail = (tail + chunk.subarray(-END.length).toString('latin1')).slice(-END.length);
      if (tail !== END) return;
      resolve({ length, digest: hash.digest('hex') });
      socket.destroy();
    });
    socket.on('error', reject);
    socket.on('close', () => reject(new Error(`the server ended during ${pipeline.slice(0, 60)}`)));
    socket.write(commands.join('') + request(['ECHO', END.trimEnd()]));
  });
}

describe('long replies with a heap of twice maxmemory', needs('redis-server'), () => {
  it.each(Object.entries(cases))('%s', { timeout: 120_000 }, async (_, { fill, ordered, unordered = [] }) => {
    const redis = await startForTest('redis-server');
    const port = await freePort();
    const argv = ['--port', String(port), '--bind', '127.0.0.1', '--save', ''];
    const node = runNode([...argv, '--maxmemory', `${MAXMEMORY_MB}mb`], '', HEAP);
    onTestFinished(() => void node.child.kill('SIGKILL'));
    await nodeReady(node);
    using client = await RawConnection.open(port);
    const usedBytes = async (): Promise<number> =>
      Number(/used_memory:(\d+)/.exec(await client.text('INFO', 'memory'))?.[1]);
    for (let first = 0; (await usedBytes()) < 0.85 * MAXMEMORY_MB * 2 ** 20; first += BATCH) {
      const commands = fill(Array.from({ length: BATCH }, (_, i) => `job:${10_000_000 + first + i}`));
      await Promise.all([client.pipeline(commands), redis.client.pipeline(commands)]);
    }
    for (const pipeline of [...unordered, ...ordered]) {
      const [found, expected] = await Promise.all([replyTo(port, pipeline), replyTo(redis.port, pipeline)]);
      const title = pipeline.slice(0, 60);
      expect(found.length, title).toBe(expected.length);
      if (ordered.includes(pipeline)) expect(found.digest, title).toBe(expected.digest);
    }
  });
});
