/** Chooses how a replica is promoted, for the command and the library. Pure. */

import type { Failover } from '../../plan/steps/failover.ts';

export function wayOf({
  force,
  takeover,
}: {
  readonly force?: unknown;
  readonly takeover?: unknown;
}): Failover['way'] {
  if (takeover) return 'takeover';
  return force ? 'force' : 'manual';
}
