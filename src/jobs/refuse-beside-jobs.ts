/** Refuses to move slots while another trib process changes slots of the same cluster, and names that process. */

import type { Peer } from '../client/peer.ts';
import { findProblems } from '../cluster/findings/health.ts';
import type { Topology } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { answeringMasters } from '../cluster/slots/slot-facts.ts';
import { advice, orWithFlag } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say } from '../core/text.ts';
import { nameOfRef } from '../plan/steps/step-kind.ts';
import { mention } from '../protocol/text/addresses.ts';
import { Conflict } from './conflict.ts';
import type { JobContext } from './job.ts';
import { describeJob } from './job-text.ts';
import type { Answer } from './messages.ts';
import { expiryMs, lockOf, NamedConnections } from './named-connections.ts';
import { askJobs, runningJobs } from './running-jobs.ts';

/** Other jobs that change slots of the cluster. Never throws. */
export async function otherSlotJobs(
  { pool, jobId }: JobContext,
  topology: Topology,
): Promise<readonly Answer[]> {
  const answers = await askJobs(pool, answeringMasters(topology));
  return answers.filter(({ job, slots }) => job.id !== jobId && slots.length > 0);
}

/** Throws a TribError ("unsafe") if there is such a job. */
export async function refuseBesideJobs(context: JobContext, topology: Topology): Promise<void> {
  const jobs = await otherSlotJobs(context, topology);
  if (jobs.length > 0) throw jobsRunning(jobs, topology, context.clock.nowMs());
}

/** Throws a TribError ("unsafe") if a sync writes to the cluster: it would repeat the deletions of an import there. */
export async function refuseBesideSync({ pool, clock }: JobContext, topology: Topology): Promise<void> {
  const jobs = await runningJobs(pool, answeringMasters(topology));
  const sync = jobs.find(({ operation }) => operation === 'sync');
  if (sync === undefined) return;
  throw new TribError('unsafe', `*** ${describeJob(sync, clock.nowMs())}`, {
    reason: 'another-run-active',
    unchanged: true,
    hint: orWithFlag(
      say`An import deletes the keys on its source, and a sync from there would delete them in the cluster too. Stop the sync, or add --copy.`,
      '--copy',
    ),
  });
}

export function jobsRunning(jobs: readonly Answer[], topology: Topology, nowMs: number): TribError {
  const seed = seedsOf(topology);
  return new Conflict(joinText(jobs.map(({ job }) => `*** ${describeJob(job, nowMs)}`)), {
    reason: 'another-run-active',
    unchanged: true,
    hint: say`Wait until it ends. To show, pause or speed it up: ${advice`trib pace ${seed}`}`,
  });
}

/**
 * Replaces a refusal because of open slots by one that names the running job, if a job has them open: then there is
 * nothing to repair. Returns other errors unchanged.
 */
export async function nameJobsIn(error: unknown, context: JobContext, topology: Topology): Promise<unknown> {
  if (!(error instanceof TribError) || error.code !== 'unsafe') return error;
  const errors = findProblems(topology).filter(({ severity }) => severity === 'error');
  const isOfMoves = errors.every(({ kind }) => kind === 'open-slots' || kind === 'disagreement');
  if (errors.length === 0 || !isOfMoves) return error;
  const jobs = await otherSlotJobs(context, topology);
  if (jobs.length > 0) return jobsRunning(jobs, topology, context.clock.nowMs());
  return (await findSilentMove(context, topology)) ?? error;
}

const afterCrash = `If its host has crashed, its lock expires after ${expiryMs / 1000} s.`;
/**
 * The advice beside a following sync, which never ends by itself. A cutover needs the state folder of that sync,
 * because only that shows which keys of the target are its copies.
 */
const besideSync =
  'To cut over, wait until that sync says "Following", then run its line with --cutover on its machine, with the same user and state folder. For another sync, stop it first.';

/**
 * Returns the refusal for a node that another run has locked. If the user of that run may not use Pub/Sub,
 * only the name of its connection shows the run.
 */
export function lockHeld(node: Peer, operation: string | undefined, from: string): TribError {
  return new Conflict(
    say`*** Another trib process (${operation ?? 'unknown'}, from ${from}) is changing ${mention(node)}.`,
    {
      reason: 'another-run-active',
      node: nameOfRef(node),
      unchanged: true,
      hint: operation === 'sync' ? say`${besideSync}\n${afterCrash}` : `Wait until it ends. ${afterCrash}`,
    },
  );
}

async function findSilentMove(
  { pool, jobId }: JobContext,
  topology: Topology,
): Promise<TribError | undefined> {
  const node = answeringMasters(topology).find(({ importing }) => importing.length > 0);
  if (node === undefined) return undefined;
  const connections = new NamedConnections([node], pool);
  for (const client of await connections.clientsOn(node).finally(() => connections.close())) {
    const lock = lockOf(client);
    if (lock?.family === 'trib' && lock.jobId !== jobId && !lock.isLate)
      return lockHeld(node, lock.operation, client.address);
  }
  return undefined;
}
