/** Words the account of a run for a log. Pure. */

import type { TribEvent } from '../../events/events.ts';
import { note, warning } from '../../events/events.ts';
import { noSignOfLoss } from '../../losses/words/account.ts';
import type { Account } from '../../plan/reports.ts';

/** Nothing if no key was involved. On a terminal, the ending says what is known of the keys. */
export function accountNotes(account: Account, showsCounts = true): TribEvent[] {
  const { sent, found, evicted, evictedOnSource = 0, leftOnSource, onSource, verdict = '' } = account;
  if (sent + evicted + evictedOnSource + (leftOnSource ?? onSource ?? 0) === 0) return [];
  // Beside clients the counts nearly always differ, which would read like a loss.
  if (!showsCounts && account.isPlain === true) return [note(noSignOfLoss)];
  const parts = [
    `${sent} sent`,
    ...(onSource === undefined ? [] : [`${onSource} on the source`]),
    ...(found === null ? [] : [`${found} found on the target`]),
    account.evictionsUnknown && evicted + evictedOnSource === 0
      ? 'evictions unknown'
      : `${evicted} evicted${evictedOnSource === 0 ? '' : ` there and ${evictedOnSource} on the source`}`,
    ...(leftOnSource === null ? [] : [`${leftOnSource} left on the source`]),
  ];
  return [(evicted + evictedOnSource > 0 ? warning : note)(`Keys: ${parts.join(', ')}. ${verdict}`.trim())];
}
