/**
 * Generates traffic with a cluster client while a test changes the cluster. Each worker writes its own keys and reads
 * them back. At the end, all acknowledged writes must exist.
 */
import { setTimeout } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import { Cluster } from 'ioredis';

interface TrafficFindings {
  readonly writes: number;
  readonly reads: number;
  /** Reads that did not return the last acknowledged value. */
  readonly wrongReads: number;
  /** Keys without their last acknowledged value at the end. */
  readonly lostWrites: number;
  readonly errors: readonly string[];
}

export interface Traffic {
  readonly writes: number;
  /** Further addresses for reconnecting. A test that removes all nodes adds the new ones here. */
  readonly seeds: string[];
  /** Stops the workers, verifies every acknowledged write, and closes the client. */
  stop(): Promise<TrafficFindings>;
}

const defaultKey = (worker: number, index: number): string => `traffic:${worker}:${index}`;

/** Rest of a worker after each write. With a shorter one, eight workers take most of a core from the servers and trib. */
const restMs = 6;

const maxAttemptsPerCommand = 5;

/**
 * Retries commands that fail because ioredis has lost all nodes: a node that has just left the cluster replies with
 * an empty slot map. ioredis reconnects by itself, and applications are expected to retry.
 */
async function withRetries<T>(command: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await command();
    } catch (error) {
      const lost = error instanceof Error && error.message === 'Connection is closed.';
      if (!lost || attempt === maxAttemptsPerCommand) throw error;
    }
  }
}

/**
 * Starts `workers` loops over `keysEach` keys each, with a cluster client that connects to `port`, through TLS if
 * `tls` is given.
 */
export function startTraffic(
  port: number,
  workers = 8,
  keysEach = 200,
  keyOf = defaultKey,
  tls?: ConnectionOptions,
): Traffic {
  const client = new Cluster([{ host: '127.0.0.1', port }], {
    redisOptions: { enableReadyCheck: true, ...(tls && { tls }) },
    // Nodes may reply TRYAGAIN for a moment while a slot is migrated. After a failover, masters that hear from the old
    // master before the new one reply CLUSTERDOWN until they hear from both, for which ioredis waits 100 ms each time.
    retryDelayOnTryAgain: 5,
    maxRedirections: 32,
  });
  client.on('error', () => {});
  const seeds: string[] = [];
  let known = [`127.0.0.1:${port}`];
  client.on('refresh', () => {
    const nodes = client.nodes('all').map(({ options }) => `${options.host}:${options.port}`);
    if (nodes.length > 0) known = nodes;
  });
  // When ioredis has lost all nodes, it goes back to those that it was started with, which may have left the cluster.
  client.on('reconnecting', () => Object.assign(client, { startupNodes: [...known, ...seeds] }));
  const acknowledged = new Map<string, string>();
  const errors: string[] = [];
  let [writes, reads, wrongReads, running] = [0, 0, 0, true];

  const work = async (worker: number): Promise<void> => {
    for (let round = 0; running; round++) {
      const key = keyOf(worker, round % keysEach);
      const value = `${worker}.${round}`;
      try {
        const before = acknowledged.get(key);
        if (before !== undefined) {
          reads++;
          if ((await withRetries(() => client.get(key))) !== before) wrongReads++;
        }
        await withRetries(() => client.set(key, value));
        acknowledged.set(key, value);
        writes++;
      } catch (error) {
        errors.push(`${key}: ${error instanceof Error ? error.message : String(error)}`);
        // The write may have been executed or not, so forget the expected value.
        acknowledged.delete(key);
      }
      await setTimeout(restMs);
    }
  };
  const loops = Array.from({ length: workers }, (_, worker) => work(worker));

  return {
    seeds,
    get writes() {
      return writes;
    },
    async stop() {
      running = false;
      await Promise.all(loops);
      let lostWrites = 0;
      for (const [key, value] of acknowledged)
        if ((await withRetries(() => client.get(key))) !== value) lostWrites++;
      client.disconnect();
      return { writes, reads, wrongReads, lostWrites, errors };
    },
  };
}
