/** Updates the routes between two attempts to write keys. */
import { TribError } from '../../core/errors.ts';
import type { KeyRouter } from '../../survey/key-router.ts';

/** While no node answers, the former routes stay: the next attempt fails too, and its error is reported. */
export async function tryRefresh(router: KeyRouter): Promise<void> {
  try {
    await router.refresh();
  } catch (error) {
    if (!(error instanceof TribError) || error.code === 'auth') throw error;
  }
}
