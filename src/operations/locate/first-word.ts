/** Tells a first key such as user:42 from the address of a cluster, which has the same form. Pure. */

import { isProfileName } from '../../cli/profiles/word.ts';
import { asAlternative } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { foreign } from '../../core/secrets.ts';

function namesCluster(word: string): boolean {
  return isProfileName(word) || /^(?:localhost:|\[|[\d.]+:\d+$)|:\/\//.test(word);
}

/** True if the words are all keys, provided that there is a default cluster. */
export function beginsWithKey([first, second]: readonly string[]): boolean {
  if (first === undefined || namesCluster(first)) return false;
  if (second === undefined) return true;
  const [, prefix, number] = /^([^,]*:)(\d+)$/.exec(first) ?? [];
  if (prefix === undefined) return false;
  // Servers do not listen on ports below 1024, except on 443 behind a TLS gateway.
  const isNoPort = Number(number) < 1024 && Number(number) !== 443;
  return isNoPort || second.replace(/\d+$/, '') === prefix;
}

/** Adds a hint to a connection error that the first word may have been meant as a key. */
export function withKeyHint(error: unknown, first: string): unknown {
  if (!(error instanceof TribError) || error.code !== 'connect' || namesCluster(first)) return error;
  const other = `If ${foreign(first)} is a key, name the cluster before it, even if TRIB_CLUSTER is set.`;
  return new TribError(error.code, error.text, {
    ...error.asCause,
    hint: [...error.remedies, asAlternative(other)],
  });
}
