/** Reports which processes of a local cluster are running, and the health of the cluster. */

import type { Finding } from '../cluster/findings/finding.ts';
import { findProblems, hasErrors } from '../cluster/findings/health.ts';
import type { Topology } from '../cluster/model/topology.ts';
import { withPool } from '../context/open-pool.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { foreign } from '../core/secrets.ts';
import { say } from '../core/text.ts';
import type { Credentials } from '../protocol/text/addresses.ts';
import type { GroupFinding } from '../sentinel/finding.ts';
import type { Group } from '../sentinel/group.ts';
import { findGroupProblems } from '../sentinel/health.ts';
import { surveyGroup } from '../survey/sentinels.ts';
import { survey } from '../survey/survey.ts';
import { credentialsFor } from './password.ts';
import { isRunning } from './process.ts';
import { addressOf, type LocalCluster, type LocalNode, readState, sentinelsIn } from './state.ts';
import { readTls, tlsFilesOf } from './tls.ts';

export interface Status {
  readonly cluster: LocalCluster;
  readonly running: readonly LocalNode[];
  readonly ended: readonly LocalNode[];
  /** From the point of view of the first running node. Undefined if none is running. */
  readonly topology: Topology | undefined;
  readonly findings: readonly Finding[];
  /** For a master with Sentinels, in place of `topology` and `findings`. */
  readonly checkedGroup?: { readonly group: Group; readonly findings: readonly GroupFinding[] } | undefined;
  /** All processes are running, and the cluster has no errors. */
  readonly ok: boolean;
}

/**
 * Connects with the TLS files that the state of the cluster names. Throws a TribError if the folder has no cluster, a
 * running node does not reply, or the password is missing.
 */
export async function status(dir: string, given: Credentials | undefined): Promise<Status> {
  const cluster = readState(dir);
  if (cluster === undefined) {
    throw new TribError('failed', `No cluster was started from ${foreign(dir)}.`, {
      hint: say`To start one: ${advice`trib up --detach --dir ${foreign(dir) === dir ? dir : 'DIR'}`}`,
    });
  }
  const running = cluster.nodes.filter(isRunning);
  const ended = cluster.nodes.filter((node) => !running.includes(node));
  const unchecked = { cluster, running, ended, topology: undefined, findings: [], ok: false };
  if (running.length === 0) return unchecked;
  const credentials = cluster.password === undefined ? given : credentialsFor(dir, cluster.password, given);
  const tls = cluster.tls && readTls(tlsFilesOf(dir, cluster.tls)).settings;
  return withPool({ credentials, tls }, async (pool) => {
    if (cluster.masterName === undefined) {
      const topology = await survey(pool, running.map(addressOf));
      const findings = findProblems(topology);
      return { ...unchecked, topology, findings, ok: ended.length === 0 && !hasErrors(findings) };
    }
    const seeds = sentinelsIn(running).map(addressOf);
    if (seeds.length === 0) return unchecked;
    const group = await surveyGroup(pool, seeds);
    const findings = findGroupProblems(group);
    return {
      ...unchecked,
      checkedGroup: { group, findings },
      ok: ended.length === 0 && !hasErrors(findings),
    };
  });
}
