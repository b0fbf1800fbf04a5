/**
 * Lists the risks to data and passwords that trib only warns of, because it can neither know the outcome nor prevent
 * it. Any other such risk needs a flag: see `refusedUnless` and `warningIfAccepted`. docs/safety.md must contain
 * each of these sentences once.
 */

import type { Text } from './text.ts';

export const unavoidableRisks = {
  'unsaved-target':
    'If trib may not run BGSAVE on a target with a replica, or may not read its save points, the moved keys are on no disk until its next snapshot.',
  'no-room':
    'If there is no room for the copy of a key, that key is unprotected until its target has saved it.',
  'returning-keys': 'A failure can lose a deletion, so that the key returns.',
  'expiry-crash': 'Redis 7.0.0 to 7.0.4 can crash if a client reads an expired key while its slot moves.',
  'evicting-cache': 'A cache that was already evicting keys goes on evicting them.',
  'kept-file': 'A removed node keeps the keys in a file that is shared, or that it refuses to write.',
  'unsaved-setup':
    'A new node without a configuration file forgets the copied password and persistence at a restart.',
  'module-data':
    'Data that a server or module keeps beside the keys, such as compaction rules, can be left behind.',
  'import-password': 'The source of an import sends the keys itself, so it gets the password of the cluster.',
} as const;

/** Returns the message unchanged. `_risk` documents at the call why trib only warns instead of refusing. */
export function unavoidable(_risk: keyof typeof unavoidableRisks, message: Text): Text {
  return message;
}
