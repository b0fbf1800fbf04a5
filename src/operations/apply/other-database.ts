/** Compares the database in a URL with that of a saved plan. Pure. */

import { TribError } from '../../core/errors.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { chosenDatabase } from '../../protocol/text/addresses.ts';

/** Throws a TribError ("usage") if a URL among `words` seems to narrow a saved deletion, as it would for `trib delete-keys`. */
export function refuseOtherDatabase({ steps }: Plan, words: readonly string[]): void {
  for (const { filter } of stepsOf(steps, 'delete-keys')) {
    const named = chosenDatabase(words, undefined);
    if (named === undefined || named === filter.database) continue;
    const planned = filter.database === undefined ? 'every database' : `database ${filter.database}`;
    throw new TribError(
      'usage',
      `The plan deletes keys in ${planned}, but the URL names database ${named}.`,
      {
        hint: 'To delete only there, run trib delete-keys again.',
      },
    );
  }
}
