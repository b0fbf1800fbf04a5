/** Guards a saved deletion against a URL that seems to narrow it, as it would for `trib delete-keys`. */
import { TribError } from '../../core/errors.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { chosenDatabase } from '../../protocol/text/addresses.ts';

/** `words`: the arguments that name the cluster. Throws a TribError ("usage"). */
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
