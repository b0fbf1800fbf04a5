/** The closed list of reasons for an error. Code and scripts decide by these, never by a message. */

interface Meaning {
  /** For the reference. */
  readonly text: string;
  /** The cause can pass without the operator. */
  readonly passes: boolean;
}

const passing = (text: string): Meaning => ({ text, passes: true });
const lasting = (text: string): Meaning => ({ text, passes: false });

export const reasons = {
  'invalid-input': lasting('An argument, option or file is wrong or missing.'),

  unreachable: passing('A node cannot be reached, or its connection broke.'),
  'connection-refused': passing('Nothing listens at the address.'),
  'access-denied': lasting('A login, a permission or TLS has failed.'),

  'another-run-active': passing('Another run is changing these nodes.'),
  'node-not-ready': passing('A node is loading its data, is busy with a script, or does not serve yet.'),
  'timed-out': passing('A reply or a state of the cluster did not come in time.'),

  'unfinished-run': lasting('An earlier run has to be resumed or forgotten first.'),
  'already-member': lasting('The node is in this cluster already.'),
  'not-empty': lasting('A new node has keys or slots, or knows other nodes.'),
  refused: lasting('trib refuses the change as unsafe, for another reason.'),

  'keys-lost': lasting('Keys are lost, in this run or in the one that it repeats.'),
  'keys-in-doubt': lasting('trib cannot tell whether keys are lost.'),

  interrupted: lasting('A signal has stopped the run.'),
  failed: lasting('The operation has failed for another reason.'),
  unexpected: lasting('trib has met an error that it does not know. Please report it.'),
} satisfies Record<string, Meaning>;

export type Reason = keyof typeof reasons;
