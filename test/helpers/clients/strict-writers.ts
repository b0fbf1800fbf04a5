/**
 * Writes new keys to a cluster. Follows MOVED and reconnects, but records every other error reply: cluster clients hide
 * CLUSTERDOWN behind retries.
 */
import { setTimeout } from 'node:timers/promises';
import { RawConnection } from './raw-connection.ts';

interface Written {
  readonly acknowledged: Map<string, string>;
  readonly errors: string[];
  /** From the first attempt of a write to its acknowledgement. */
  longestWaitMs: number;
}

const restMs = 2;

/** Starts a writer for each hash tag. The result stops them. */
export function startStrictWriters(
  ports: () => readonly number[],
  tags: readonly string[],
): () => Promise<Written> {
  const written: Written = { acknowledged: new Map(), errors: [], longestWaitMs: 0 };
  let running = true;
  const write = async (tag: string): Promise<void> => {
    let connection: RawConnection | undefined;
    let redirected: number | undefined;
    for (let round = 0, startMs = performance.now(); running; round++) {
      const key = `{${tag}}:${round}`;
      connection ??= await RawConnection.open(redirected ?? ports()[round % ports().length] ?? 0).catch(
        () => undefined,
      );
      const reply = await connection?.call('SET', key, round).catch(() => undefined);
      const port = reply instanceof Error ? /^MOVED .*:(\d+)$/.exec(reply.message)?.[1] : undefined;
      redirected = port === undefined ? undefined : Number(port);
      if (reply === undefined || redirected !== undefined) {
        connection?.close();
        connection = undefined;
        continue;
      }
      if (reply instanceof Error) written.errors.push(reply.message);
      else written.acknowledged.set(key, String(round));
      written.longestWaitMs = Math.max(written.longestWaitMs, performance.now() - startMs);
      await setTimeout(restMs);
      startMs = performance.now();
    }
    connection?.close();
  };
  const loops = tags.map(write);
  return async () => {
    running = false;
    await Promise.all(loops);
    return written;
  };
}
