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
  'invalid-address': lasting('A word that has to be an address is none.'),
  'source-missing': lasting('The source of the keys was not given.'),
  'unknown-node': lasting('No node of the cluster has this ID or address.'),
  'not-a-master': lasting('The node is a replica, and a master is needed.'),
  'source-is-target': lasting('The source and the target are the same.'),
  'source-is-cluster': lasting('The source is a cluster node, and a single server is needed.'),
  'too-few-nodes': lasting('There are not enough masters or replicas for the request.'),
  'confirmation-needed': lasting('The change needs a confirmation, and there is no terminal to ask on.'),
  'nothing-to-resume': lasting('This machine has no unfinished plan to resume or forget.'),
  'invalid-input': lasting('Another argument, option or file is wrong or missing.'),

  'connection-refused': passing('Nothing listens at the address.'),
  unreachable: passing('A node cannot be reached, or its connection broke.'),
  'password-missing': lasting('A node requires a password, and none was given.'),
  'wrong-password': lasting('A node refuses the password or the user.'),
  'tls-failed': lasting('The TLS settings or certificates of trib and a node do not fit.'),
  'access-denied': lasting('The user lacks a permission, or a login has failed for another reason.'),
  'cluster-disabled': lasting('The server does not run in cluster mode.'),

  'another-run-active': passing('Another run is changing these nodes.'),
  'node-not-ready': passing('A node is loading its data, is busy with a script, or does not serve yet.'),
  'replica-not-ready': passing('A replica is not connected to its master, or has not caught up.'),
  'masters-unreachable': passing('A master that the change needs does not answer.'),
  'cluster-unsettled': passing('A failover is under way, or the nodes do not agree yet.'),
  'timed-out': passing('A reply or a state of the cluster did not come in time.'),

  'cluster-unhealthy': lasting('The cluster has a problem that has to be repaired first.'),
  'unfinished-run': lasting('An earlier run has to be resumed or forgotten first.'),
  'plan-outdated': lasting('The cluster or a file has changed since the plan was made.'),
  'already-member': lasting('The node is in this cluster already.'),
  'not-empty': lasting('A new node has keys or slots, or knows other nodes.'),
  'has-functions': lasting('A new node has function libraries of its own.'),
  'has-slots': lasting('A node that is to leave its place still has slots.'),
  'keys-differ': lasting('Both ends of a move have a key, with different values.'),
  'keys-exist': lasting('The target has some of the keys already.'),
  'no-room': lasting('The keys do not fit into the memory of a node.'),
  'writes-refused': lasting('A node refuses writes, as after a failed save or with too few replicas.'),
  incompatible: lasting('A node lacks the version, module or setting that the data or the change needs.'),
  'data-at-risk': lasting('The change could lose keys.'),
  'service-at-risk': lasting('The change would stop or lock out clients or replicas.'),
  refused: lasting('trib refuses the change as unsafe, for another reason.'),

  'keys-lost': lasting('Keys are lost, in this run or in the one that it repeats.'),
  'keys-in-doubt': lasting('trib cannot tell whether keys are lost.'),
  'request-unmet': lasting('The steps are done, but the cluster is not as the command has asked.'),

  'port-taken': lasting('Another program uses a port that a local node needs.'),
  interrupted: lasting('A signal has stopped the run.'),
  failed: lasting('The operation has failed for another reason.'),
  unexpected: lasting('trib has met an error that it does not know. Please report it.'),
} satisfies Record<string, Meaning>;

export type Reason = keyof typeof reasons;
