/** Clients that read, write and delete the keys of a scene, and write others that expire soon. */
import { delay, systemClock } from '../../src/core/clock.ts';
import { seededRandom } from '../../src/core/random.ts';
import { RawConnection, type RawReply } from '../helpers/clients/raw-connection.ts';
import type { Scene } from './scene.ts';

const clientCount = 3;
const keysOfClient = 300;

export interface Clients {
  readonly commands: number;
  /** Returns the reads that gave a wrong value. */
  stop(): Promise<string[]>;
}

/** Keeps `scene.data` up to date. `name`: of the keys; the default is that of the scene's own. */
export function startClients(scene: Scene, seed: number, name = 'key'): Clients {
  const wrong: string[] = [];
  let [commands, isStopped] = [0, false];
  const work = async (client: number): Promise<void> => {
    const random = seededRandom(seed * clientCount + client);
    const connections = new Map<number, RawConnection>();
    for (; !isStopped; commands++) {
      // No two clients share a key.
      const index = random.below(keysOfClient) * clientCount + client;
      const key = scene.keyOf(index, name);
      const call = (...words: string[]): Promise<RawReply> => follow(connections, scene.target.port, words);
      const found = (await call('GET', key))?.toString();
      if (found !== scene.data.get(key)) wrong.push(`${key} is ${found?.slice(0, 20)}`);
      const kind = random.below(3);
      if (kind === 0) await call('SET', scene.keyOf(index, 'brief'), 'x', 'PX', String(1 + random.below(50)));
      else if (kind === 1) await call('DEL', key).then(() => scene.data.delete(key));
      else await call('SET', key, scene.data.set(key, `${commands}`).get(key) ?? '');
    }
    for (const connection of connections.values()) connection.close();
  };
  const working = Promise.all(
    Array.from({ length: clientCount }, (_, client) =>
      work(client).catch((error: unknown) => wrong.push(String(error))),
    ),
  );
  return {
    get commands() {
      return commands;
    },
    async stop() {
      isStopped = true;
      await working;
      return wrong;
    },
  };
}

const maxTries = 5000;

/** Sends a command as a cluster client does. */
export async function follow(
  connections: Map<number, RawConnection>,
  first: number,
  words: string[],
): Promise<RawReply> {
  let [port, isAsking] = [first, false];
  for (let tries = 0; ; tries++) {
    const connection = connections.get(port) ?? (await RawConnection.open(port));
    connections.set(port, connection);
    const reply = (await connection.pipeline(isAsking ? [['ASKING'], words] : [words])).at(-1) ?? null;
    if (!(reply instanceof Error)) return reply;
    if (tries === maxTries || !/^(?:MOVED|ASK|TRYAGAIN|CLUSTERDOWN|LOADING)/.test(reply.message)) throw reply;
    isAsking = reply.message.startsWith('ASK');
    port = Number(/:(\d+)$/.exec(reply.message)?.[1] ?? first);
    if (tries > 2 && !isAsking) await delay(systemClock, 2);
  }
}
