/**
 * Compares the node with a real server, by default redis-server 7.0: sends the same commands to both, and expects the
 * same bytes in the replies and the same keyspace notifications.
 */

import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { ReleaseName } from '../../../src/node/config/releases.ts';
import { request } from '../../../src/protocol/resp/encode.ts';
import { EventListener } from '../clients/events.ts';
import { replyEnd } from '../clients/raw-reply.ts';
import { TextReader } from '../clients/text-reader.ts';
import { wordsOf } from '../clients/words.ts';
import type { RealServer, TestEngine } from '../servers/engines.ts';
import { until } from '../servers/servers.ts';
import { type Standalone, startStandalone } from '../servers/standalone.ts';

/** A list of arguments (latin1), or a text that is split at spaces. */
export type Command = string | readonly (string | number)[];

export interface Pair {
  readonly redis: Standalone;
  readonly node: Standalone;
  /** Sends the commands to both and returns their raw replies. */
  run(commands: readonly Command[]): Promise<{ redis: string[]; node: string[] }>;
  /** Sends the commands to both and expects the same replies. */
  same(...commands: Command[]): Promise<void>;
  /** Opens new connections with this protocol version and flushes all data. */
  reset(resp?: 2 | 3): Promise<void>;
  /** The changes since the last save: of the server, then of the node. */
  writeCounts(): Promise<number[]>;
  /**
   * Subscribes to keyspace notifications of these classes. The returned function unsubscribes and returns the
   * notifications of each server in order, as "channel message".
   */
  listen(classes: string): Promise<() => Promise<{ redis: string[]; node: string[] }>>;
  stop(): Promise<void>;
}

/** The release that the node is limited to beside each server. */
const releases: Readonly<Record<RealServer, ReleaseName>> = {
  'redis-6': 'redis-6.0',
  'redis-6.2': 'redis-6.2',
  'redis-server': 'redis-7.0',
  'redis-7.2': 'redis-7.2',
  'redis-7.4': 'redis-7.4',
  'redis-8': 'redis-8.0',
  // The newest Redis that the node can stand for.
  'redis-8.6': 'redis-8.0',
  'redis-8.8': 'redis-8.0',
  'valkey-8': 'valkey-8.1',
  'valkey-9': 'valkey-9.1',
  'redis-7.0.0': 'redis-7.0',
  'redis-7.2.4': 'redis-7.2',
  'redis-7.4.0': 'redis-7.4',
  'redis-8.6.0': 'redis-8.0',
  'valkey-9.0.3': 'valkey-9.0',
};

export interface PairOptions {
  /** The server to compare with. Default: redis-server 7.0. */
  readonly server?: RealServer;
  /** Directives for both servers. */
  readonly directives?: readonly string[];
  /** Additional directives for one of the servers. */
  readonly directivesOf?: (engine: TestEngine) => readonly string[];
}

/**
 * Starts a pair before the tests of the surrounding block and stops it after them. Call the returned function inside
 * a test.
 */
export function usePair(options: PairOptions = {}): () => Pair {
  let pair: Pair | undefined;
  beforeAll(async () => {
    pair = await startPair(options);
  });
  afterAll(() => pair?.stop());
  return () => {
    if (pair === undefined) throw new Error('the pair of servers is not started yet');
    return pair;
  };
}

/** Gives all slots to each server and waits until it accepts commands. */
export function serveAllSlots(pair: () => Pair): void {
  beforeAll(async () => {
    await pair().reset();
    await pair().run(['CLUSTER ADDSLOTSRANGE 0 16383']);
    await until(async () => {
      const { redis, node } = await pair().run(['GET k']);
      return [...redis, ...node].every((reply) => reply === '$-1\r\n');
    }, 'both clusters to be available');
  });
}

/** All notifications except `expired`, which arrive at an arbitrary time. */
const ALL_BUT_EXPIRED = 'Eg$lshzetdmn';

/** Defines a test per script and protocol version that expects the same replies and notifications from both servers. */
export function itAnswersAlike(
  pair: () => Pair,
  scripts: Readonly<Record<string, readonly Command[]>>,
): void {
  describe.each([2, 3] as const)('with RESP%i', (resp) => {
    beforeEach(() => pair().reset(resp));

    it.each(Object.entries(scripts))('%s', async (_name, script) => {
      const stopListening = await pair().listen(ALL_BUT_EXPIRED);
      await pair().same(...script);
      const { redis, node } = await stopListening();
      expect(node).toEqual(redis);
    });
  });
}

export async function startPair(options: PairOptions = {}): Promise<Pair> {
  const server = options.server ?? 'redis-server';
  const start = (engine: TestEngine): Promise<Standalone> => {
    const own = [
      ...(engine === 'bundled' ? ['--compatibility', releases[server]] : []),
      ...(options.directivesOf?.(engine) ?? []),
    ];
    return startStandalone(engine, ['--appendonly', 'no', ...(options.directives ?? []), ...own]);
  };
  const redis = await start(server);
  const node = await start('bundled').catch(async (reason: unknown) => {
    await redis.stop();
    throw reason;
  });
  let connections: RawReplies[] = [];
  const open = async (): Promise<void> => {
    for (const connection of connections) connection.close();
    connections = await Promise.all([RawReplies.open(redis.port), RawReplies.open(node.port)]);
  };
  const run: Pair['run'] = async (commands) => {
    const [redisReplies, nodeReplies] = await Promise.all(connections.map((each) => each.send(commands)));
    return { redis: redisReplies ?? [], node: nodeReplies ?? [] };
  };
  await open();
  return {
    redis,
    node,
    run,
    async stop() {
      for (const connection of connections) connection.close();
      await Promise.all([redis.stop(), node.stop()]);
    },
    async listen(classes) {
      await run([`CONFIG SET notify-keyspace-events ${classes}`]);
      const listeners = await Promise.all([redis, node].map(({ port }) => EventListener.open(port)));
      return async () => {
        const [ofRedis = [], ofNode = []] = await Promise.all(listeners.map((listener) => listener.end()));
        return { redis: ofRedis, node: ofNode };
      };
    },
    async same(...commands) {
      const replies = await run(commands);
      const lines = (texts: string[]): string[] =>
        commands.map((command, i) => `${JSON.stringify(command)} -> ${JSON.stringify(texts[i])}`);
      expect(lines(replies.node)).toEqual(lines(replies.redis));
    },
    writeCounts: () =>
      Promise.all([redis, node].map(async (each) => Number(await each.info('rdb_changes_since_last_save')))),
    async reset(resp = 2) {
      await open();
      await run(['FLUSHALL', ...(resp === 3 ? ['HELLO 3'] : [])]);
    },
  };
}

/** A connection that returns raw replies, latin1. */
export class RawReplies extends TextReader {
  send(commands: readonly Command[]): Promise<string[]> {
    return new Promise((resolve, reject) => {
      this.socket.write(commands.map((command) => request(wordsOf(command))).join(''), 'latin1');
      this.onChange = () => {
        const replies = this.#take(commands.length);
        if (replies === undefined && !this.closed) return;
        this.onChange = undefined;
        if (replies === undefined) reject(new Error(`closed after ${JSON.stringify(this.received)}`));
        else resolve(replies);
      };
      this.onChange();
    });
  }

  /** Undefined until all have arrived. */
  #take(count: number): string[] | undefined {
    const replies: string[] = [];
    let start = 0;
    while (replies.length < count) {
      const end = replyEnd(this.received, start);
      if (end < 0) return undefined;
      replies.push(this.received.slice(start, end));
      start = end;
    }
    this.received = this.received.slice(start);
    return replies;
  }
}

/** Puts commands between MULTI and EXEC. */
export function transaction(...commands: string[]): string[] {
  return ['MULTI', ...commands, 'EXEC'];
}
