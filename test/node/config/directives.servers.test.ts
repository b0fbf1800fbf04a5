import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ConfigStore } from '../../../src/node/config/store.ts';
import type { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../../helpers/servers/standalone.ts';

/** Directives that depend on how each server was started. */
const ofTheProcess = ['port', 'dir', 'bind', 'save', 'enable-debug-command', 'logfile'];

/** A store with the directives of redis-server 7.0. */
function limitedStore(): ConfigStore {
  const store = new ConfigStore();
  store.limitTo({ brand: 'redis', version: '7.0.15' });
  return store;
}

const hidden = [
  'use-exit-on-panic',
  'rdb-key-save-delay',
  'key-load-delay',
  'watchdog-period',
  'loading-process-events-interval-bytes',
];

async function configOf(client: RawConnection, ...names: string[]): Promise<Record<string, string>> {
  const flat = (await client.call('CONFIG', 'GET', ...names)) as Buffer[];
  const values: Record<string, string> = {};
  for (let i = 0; i < flat.length; i += 2) values[String(flat[i])] = String(flat[i + 1]);
  return values;
}

describe('configuration directives compared with redis-server', needs('redis-server'), () => {
  let redis: Standalone;
  beforeAll(async () => {
    redis = await startStandalone('redis-server');
  });
  afterAll(() => redis.stop());

  it('have the same names and defaults', async () => {
    const theirs = { ...(await configOf(redis.client, '*')), ...(await configOf(redis.client, ...hidden)) };
    const nodes = Object.fromEntries(limitedStore().matching(['*', ...hidden]));
    for (const name of ofTheProcess) {
      expect(Object.keys(nodes)).toContain(name);
      delete theirs[name];
      delete nodes[name];
    }
    expect(nodes).toEqual(theirs);
  });

  it('reject the same changes at run time', async () => {
    const store = limitedStore();
    const context = { loading: false, mayChangeProtected: false };
    for (const [name] of store.matching(['*', ...hidden])) {
      const refusal = store.setAll([[name, 'certainly-no-value']], context);
      // Text directives accept any value. Do not change them in the running redis-server.
      if (refusal === undefined) continue;
      const answer = await redis.client.call('CONFIG', 'SET', name, 'certainly-no-value');
      expect({ name, refusal }).toEqual({
        name,
        refusal: answer instanceof Error ? answer.message : answer,
      });
    }
  });
});
