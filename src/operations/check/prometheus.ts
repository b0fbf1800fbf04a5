/** Prints the metrics of `trib check --prometheus`. */

import { isProfileName } from '../../cli/profiles/word.ts';
import type { Session } from '../../cli/session.ts';
import { writeWarning } from '../../cli/views/marks.ts';
import { CertificateExpired } from '../../client/tls.ts';
import { systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import type { TribEvent } from '../../events/events.ts';
import { metricsText } from './metrics.ts';

/** Passes the events of a check on, and prints its metrics at the end, also if no node has answered. */
export async function* withMetrics(
  check: AsyncIterable<TribEvent>,
  session: Session,
): AsyncGenerator<TribEvent> {
  const events: TribEvent[] = [];
  const startMs = systemClock.nowMs();
  const print = (expired?: CertificateExpired): void =>
    session.writeData(
      metricsText({
        events,
        expired,
        cluster: session.cluster.profile?.name,
        startMs,
        endMs: systemClock.nowMs(),
      }),
    );
  try {
    for await (const event of check) {
      events.push(event);
      if (event.type === 'note' && event.severity === 'warning') writeWarning(event.message, session);
      yield event;
    }
  } catch (error) {
    if (error instanceof TribError) print(expiryBehind(error));
    throw error;
  }
  print();
}

function expiryBehind(error: unknown): CertificateExpired | undefined {
  if (error instanceof CertificateExpired) return error;
  return error instanceof Error ? expiryBehind(error.cause) : undefined;
}

/** A missing profile or a failed --pass-command must raise an alert too, and not leave an empty file. */
export function printUnchecked(words: readonly string[]): void {
  const [word = process.env['TRIB_CLUSTER'] ?? ''] = words;
  // Anything but a plain name could hold a password, and must not become a label.
  const cluster = isProfileName(word) ? /^.([\w.-]+)$/.exec(word.trim())?.[1] : undefined;
  const nowMs = systemClock.nowMs();
  process.stdout.write(metricsText({ events: [], cluster, startMs: nowMs, endMs: nowMs }));
}
