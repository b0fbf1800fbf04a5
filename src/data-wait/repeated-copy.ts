/** Words the end of a wait for a copy that starts again and again. Pure. */

import type { Peer } from '../client/peer.ts';
import { raiseReplicaBuffer } from '../cluster/remedies/remedy.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';

export interface RepeatedCopy {
  readonly node: Peer;
  readonly master: Peer;
  /** How often the copy has begun during the wait, including the first time. */
  readonly starts: number;
}

export function describeRepeatedCopy({ node, master, starts }: RepeatedCopy): { text: Text; hint: Text } {
  const [name, ofMaster] = [mention(node.address), mention(master.address)];
  return {
    text: say`The copy for ${name} has begun ${starts} times, and has got no further than before.`,
    hint: say`Writes during a copy may overflow the client-output-buffer-limit of ${ofMaster}; its log says so. Raise that limit, and try again: ${raiseReplicaBuffer(master)}\nIf its log shows timeouts instead, raise repl-timeout on both nodes.`,
  };
}

/** The error of a wait that has timed out, with this copy as its cause. */
export function withRepeatedCopy(error: TribError, copy: RepeatedCopy): TribError {
  const { text, hint } = describeRepeatedCopy(copy);
  return new TribError(error.code, say`${error.text}\n${text}`, { hint, cause: error });
}
