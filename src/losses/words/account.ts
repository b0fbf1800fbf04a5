/** Words the verdict of an account that has found no loss. Pure. */

import type { Evictions } from '../../cluster/settings/eviction.ts';
import { counted } from '../../core/counted.ts';
import { targetDbOf } from '../../core/selection.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Account } from '../../plan/reports.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { Way } from '../../plan/steps/step-kind.ts';

export const noSignOfLoss = 'No sign of a loss.';
const otherCauses = 'have expired, were deleted by clients, or were sent twice';

export function laterWritesLost(putBack: number): string {
  return `Later writes to the ${counted(putBack, 'key')} that trib has put back are lost.`;
}

/**
 * Returns the sentence that explains the key counts. `onSource` is what the sources have evicted meanwhile, in any
 * slot. `prevented` describes a check that trib was not allowed to make, and replaces the sentence.
 */
export function verdictOn(
  { sent, found }: Pick<Account, 'sent' | 'found'>,
  onSource: Evictions,
  { plan, flows }: { readonly plan: Plan; readonly flows: readonly { readonly way: Way }[] },
  prevented?: string,
): string {
  if (prevented !== undefined) return prevented;
  const [sync] = stepsOf(plan.steps, 'sync-keys');
  if (sync !== undefined) {
    const db = targetDbOf(sync);
    return `A sync sends only what has changed, as often as it changes, and counts all keys ${db === 'all' ? '' : `in database ${db} `}of the target.`;
  }
  const lacking = sent - (found ?? sent);
  if (onSource.any > 0) {
    const which = onSource.lasting === 0 ? ' and evicts only keys with an expiry' : '';
    // Evictions on the source explain missing keys only in an atomic migration. MIGRATE counts a key after it
    // has left the source.
    const explained = flows.some(({ way }) => way === 'atomic') ? onSource.any : 0;
    const rest =
      lacking > explained
        ? ` ${explained === 0 ? 'The sent keys that were not found' : 'The other keys'} ${otherCauses}.`
        : '';
    return `No sign of a loss other than the evictions of the source, which is at its maxmemory${which}.${rest}`;
  }
  if (lacking === 0) return noSignOfLoss;
  return lacking > 0
    ? `No sign of a loss: the other keys ${otherCauses}.`
    : 'No sign of a loss: the other keys were there before, or clients have added them.';
}
