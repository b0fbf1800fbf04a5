/** A server that reports a release and fields of INFO, with a client of it. */

import { onTestFinished } from 'vitest';
import { defaultClientOptions } from '../../../src/client/options.ts';
import { ClientPool } from '../../../src/client/pool.ts';
import { systemClock } from '../../../src/core/clock.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import { bulk } from '../../../src/protocol/resp/encode.ts';
import { scriptedServer } from './scripted-server.ts';
import { stepContext } from './step-context.ts';

/** `replies`: by the beginning of a request. Other requests get OK. */
export async function serve(version: string, fields: string, replies: Record<string, string> = {}) {
  const id = 'a'.repeat(40);
  const info = bulk(
    `run_id:${id} redis_version:${version} ${fields} `.replaceAll(' ', '\r\n').concat('# Keyspace'),
  );
  const server = await scriptedServer((words) => {
    const [, reply] = Object.entries(replies).find(([start]) => words.join(' ').startsWith(start)) ?? [];
    return reply ?? (words[0] === 'INFO' ? info : '+OK\r\n');
  });
  const pool = new ClientPool(defaultClientOptions, systemClock);
  onTestFinished(() => {
    pool.close();
    return server.stop();
  });
  const node = { id, address: server.address, busPort: 0 };
  const events: TribEvent[] = [];
  const context = stepContext(pool, { emit: (event) => events.push(event) });
  return { requests: server.requests, node, pool, client: pool.at(node), events, context };
}
