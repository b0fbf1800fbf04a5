/** Words the refusal of a server in protected mode, whose own text fills a screen, and its remedy. */

import { advice } from '../../core/advice.ts';
import { type AdvisedCommand, say, type Text } from '../../core/text.ts';
import { type Address, mention } from './addresses.ts';
/** Completes the name of a node. */
export const inProtectedMode =
  'is in protected mode without a password, and accepts clients only over loopback';

/** A sentence without its full stop, and its command line. */
export function protectedModeRemedy(address: Address): { text: Text; command: AdvisedCommand } {
  return {
    text: say`Give all nodes the same requirepass and masterauth. Or, in a trusted network, run this on the host of ${mention(address)} and of each other such node, and put the setting into their configuration`,
    command: advice`redis-cli -h 127.0.0.1 -p ${address.port} config set protected-mode no`,
  };
}
