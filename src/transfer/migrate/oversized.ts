/** Names a key that its target refuses because of its size, if the preflight could not find it. */

import type { NodeClient } from '../../client/node-client.ts';
import { byteCount } from '../../core/byte-count.ts';
import { TribError } from '../../core/errors.ts';
import { escapeKey } from '../../core/escape.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isBulkTooLong, requestLimitSettings, requestLimits } from '../../protocol/text/request-limit.ts';
import { askSettings } from '../../survey/ask-settings.ts';

/** Neither limit can be set lower. */
const lowestLimitBytes = 1024 * 1024;

/**
 * Throws a TribError if the largest of the keys explains `failure`. A target often closes the connection before the
 * sender has read its error, so a lost connection counts if the target still answers and the key exceeds a limit.
 */
export async function refuseOversized(
  target: NodeClient,
  sent: readonly { readonly key: Buffer; readonly bytes: number }[],
  failure: string,
): Promise<void> {
  const [largest] = sent.toSorted((a, b) => b.bytes - a.bytes);
  if (largest === undefined || (largest.bytes < lowestLimitBytes && !isBulkTooLong(failure))) return;
  const settings = await askSettings(target, requestLimitSettings);
  const exceeded = isBulkTooLong(failure)
    ? ['proto-max-bulk-len']
    : requestLimits(settings).flatMap(({ setting, bytes }) =>
        settings === undefined || largest.bytes > bytes ? [setting] : [],
      );
  if (exceeded.length === 0) return;
  const [name, limit] = [mention(target.address), exceeded.join(' or ')];
  const size = largest.bytes > 0 ? ` (${byteCount(largest.bytes)})` : ' or another of its batch';
  const verb = settings === undefined && !isBulkTooLong(failure) ? 'probably exceeds' : 'exceeds';
  throw new TribError(
    'unsafe',
    say`The key "${escapeKey(largest.key)}"${size} ${verb} ${limit} of ${name}.`,
    {
      reason: 'incompatible',
      hint: say`Raise ${limit} on ${name} and its replicas before you continue.`,
    },
  );
}
