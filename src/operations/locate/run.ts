/** Finds keys in a cluster. Changes nothing. */

import type { SeededOptions } from '../../context/options.ts';
import { inChunks } from '../../core/collections.ts';
import { withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, type TribEvent } from '../../events/events.ts';
import { locateKey } from '../../survey/key-location.ts';
import { routerOf } from '../../survey/key-router.ts';
import { survey } from '../../survey/survey.ts';

export interface LocateOptions extends SeededOptions {
  /** The names of the keys to find. */
  readonly keys: readonly (string | Buffer)[];
  /** The database of the keys. Default: 0. */
  readonly database?: number | undefined;
}

const keysAtOnce = 100;

/**
 * Yields "key-located" for each key, in order. Ends with a "finished" event; `ok` if it is known of every key whether it
 * exists. Throws a TribError.
 */
export function locate(options: LocateOptions): AsyncGenerator<TribEvent, void> {
  const { seeds, keys, database = 0 } = options;
  return withContext(options, async function* ({ pool, elapsedMs }) {
    const topology = await survey(pool, seeds, { migrations: true });
    const surveyed = { topology, router: routerOf(topology), pool };
    let ok = true;
    for (const some of inChunks(keys, keysAtOnce)) {
      const locations = some.map((key) => locateKey(Buffer.from(key), database, surveyed));
      for (const location of await Promise.all(locations)) {
        ok &&= location.error === null;
        yield { type: 'key-located', location };
      }
    }
    yield finishedWithoutMoves('locate', ok, elapsedMs());
  });
}
