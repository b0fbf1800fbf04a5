/** Starts nodes in this process on free ports, again if another program takes one before its node listens. */
import { allEnded } from '../../core/all-ended.ts';
import { freePorts } from '../../core/ports.ts';
import { systemRandom } from '../../core/random.ts';
import { ListenError } from '../../node/node.ts';

/** Test runners start many clusters side by side. */
const maxTries = 5;

interface Startable {
  start(): Promise<void>;
  stop(): Promise<void>;
}

/** Starts what `make` returns for free ports. If that fails, nothing is left running. */
export async function startOnFreePorts<T extends Startable>(
  count: number,
  make: (ports: readonly number[]) => T,
): Promise<T> {
  for (let tries = 1; ; tries++) {
    const made = make(await freePorts(count, systemRandom));
    try {
      await made.start();
      return made;
    } catch (error) {
      await made.stop();
      if (tries === maxTries || !(error instanceof ListenError)) throw error;
    }
  }
}

/** If one node fails, waits until the others have started: only then can they be stopped. */
export function startAll(nodes: readonly Pick<Startable, 'start'>[]): Promise<void> {
  return allEnded(nodes.map((node) => node.start()));
}
