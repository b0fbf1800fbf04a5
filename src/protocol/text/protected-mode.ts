/** Words the refusal of a server in protected mode, whose own text fills a screen, and its remedy. */

import { type AdvisedCommand, advice } from '../../core/advice.ts';
import type { Address } from './addresses.ts';
import { formatAddress } from './addresses.ts';
/** Completes the name of a node. */
export const inProtectedMode =
  'is in protected mode without a password, and accepts clients only over loopback';

/** A sentence without its full stop, and its command line. */
export function protectedModeRemedy(address: Address): { text: string; command: AdvisedCommand } {
  return {
    text: `Give all nodes the same requirepass and masterauth. Or, in a trusted network, run this on the host of ${formatAddress(address)} and of each other such node, and put the setting into their configuration`,
    command: advice`redis-cli -h 127.0.0.1 -p ${address.port} config set protected-mode no`,
  };
}
