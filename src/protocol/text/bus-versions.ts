/**
 * Lists servers that cannot share a cluster. Tested with all pairs of Redis 6.0, 7.0 and 8.0, Valkey 8.1 and 9.1, and
 * bundled nodes; all other pairs work together.
 */
import { hasTrait } from './releases.ts';
import type { ServerVersion } from './server-replies.ts';

/** Returns what goes wrong if both are in one cluster, or undefined if they are compatible. */
export function whyNotTogether(a: ServerVersion, b: ServerVersion): string | undefined {
  const clashes = a.brand !== b.brand && [a, b].every((version) => hasTrait(version, 'uses-extension-4'));
  return clashes ? 'Valkey redirects clients to addresses that do not exist' : undefined;
}
