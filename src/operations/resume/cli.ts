/**
 * Runs `trib resume`: finds the unfinished plans on this machine, shows when each was started and what is left, and
 * finishes one. Removes plans whose steps were completed in another way.
 */

import { Asker } from '../../cli/ask.ts';
import type { ChangeFlags } from '../../cli/change.ts';
import { approvesAll } from '../../cli/environment.ts';
import { Journal, type Unfinished } from '../../cli/journal.ts';
import { type Left, leftOf, unmovedSlots } from '../../cli/left-of-plan.ts';
import type { RestartFlags } from '../../cli/restart-flags.ts';
import { seedsOf } from '../../cli/seeds.ts';
import type { OpenSession, Session } from '../../cli/session.ts';
import { capital } from '../../cli/views/terminal/text.ts';
import { ifFailed } from '../../client/command.ts';
import type { Topology } from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import { shellWord } from '../../core/shell-words.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import { followFailovers } from '../../plan/follow-failovers.ts';
import type { Plan } from '../../plan/plan.ts';
import { type Address, type Endpoint, formatAddress } from '../../protocol/text/addresses.ts';
import { roughly } from '../../runtime/jobs/job-text.ts';
import { applyPlan } from '../apply/cli.ts';
import { look } from '../check/run.ts';

/** Older plans need confirmation: the operator may have abandoned them. */
const maxAgeWithoutConfirmationMs = 24 * 3600 * 1000;

/** A plan compared with the current cluster. */
interface Candidate extends Unfinished {
  /** Undefined if the cluster does not answer. */
  readonly left: Left | undefined;
  /** True if slots outside the plan have changed owners since it was started. */
  readonly hasChanged: boolean;
}

export async function runResume(
  words: readonly string[],
  flags: ChangeFlags & RestartFlags & { readonly forget: boolean },
  openSession: OpenSession,
): Promise<void> {
  const journal = new Journal();
  const seeds = words.length === 0 ? [] : seedsOf(words);
  const session = await openSession(seeds);
  const all = journal.unfinished();
  for (const file of journal.unreadable())
    session.writeError(
      `Skipping ${file}, which this trib cannot read as a plan. For the reason: trib apply ${shellWord(file)} --dry-run\n`,
    );
  const found =
    seeds.length === 0 ? await besideTheirClusters(all, session) : await ofCluster(all, seeds, session);
  if (flags.forget) {
    if (found.length === 0) throw nothingToResume([], seeds.length > 0);
    if (seeds.length === 0 && found.length > 1) throw severalPlans(found, session);
    for (const { file } of found) journal.forget(file);
    const deleted = found.map(({ plan }) => plan.operation);
    session.write(
      session.mode === 'human'
        ? `Deleted plans: ${deleted.join(', ')}. The cluster was not changed.\n`
        : `${JSON.stringify({ ok: true, deleted })}\n`,
    );
    return;
  }
  const done = found.filter(isDone);
  for (const { file } of done) journal.remove(file);
  const left = found.filter((candidate) => !isDone(candidate));
  const chosen = await choose(left, done, flags, session, seeds.length > 0);
  const isAsked = !(flags.yes || approvesAll(process.env));
  if (!isAsked && !flags['dry-run']) refuseSurprise(chosen);
  if (session.mode === 'human') session.write(`Unfinished: ${describe(chosen)}\n`);
  await applyPlan(chosen, seeds, flags, session);
}

/** The plan to finish. Scripts that name a cluster get the latest plan for it; `left` begins with that. */
async function choose(
  left: readonly Candidate[],
  done: readonly Candidate[],
  flags: ChangeFlags,
  session: Session,
  isNamed: boolean,
): Promise<Candidate> {
  const [first, ...others] = left;
  if (first === undefined) throw nothingToResume(done, isNamed);
  if (others.length === 0) return first;
  const asker = new Asker(session);
  if (isNamed && (flags.yes || approvesAll(process.env))) return first;
  if (!asker.onTerminal || flags.yes) throw severalPlans(left, session);
  const choices = left.map((candidate) => ({ name: describe(candidate), value: candidate.file }));
  const file = await asker.one('Which plan do you want to finish?', choices);
  return left.find((candidate) => candidate.file === file) ?? first;
}

function nothingToResume(done: readonly Candidate[], isNamed: boolean): TribError {
  const finished = done.map((candidate) => `Removed a plan that is already done: ${nameOf(candidate)}.`);
  const advice = `${isNamed ? 'No unfinished plan on this machine is for that cluster' : 'All plans saved on this machine are done'}. To finish slots that another tool or machine left half moved: trib fix HOST:PORT`;
  return new TribError('usage', 'There is nothing to resume.', { hint: [...finished, advice].join('\n') });
}

function severalPlans(found: readonly Candidate[], { accessWords }: Session): TribError {
  const access = accessWords.map((word) => ` ${shellWord(word)}`).join('');
  const list = found.map(
    (candidate) => `  trib apply ${shellWord(candidate.file)}${access}\n    # ${describe(candidate)}`,
  );
  return new TribError('usage', `${found.length} plans are unfinished. Choose one.`, {
    hint: `${list.join('\n')}\nTo delete the plans of a cluster: trib resume HOST:PORT --forget`,
  });
}

/** Throws a TribError ("unsafe") for a plan that needs a new confirmation: it is old, or the cluster has changed. */
function refuseSurprise(candidate: Candidate): void {
  const { file, plan, begunMs, left, hasChanged } = candidate;
  // Finishing half-moved slots is a repair, always expected.
  if (left?.isHalfDone === true) return;
  const isOld = begunMs !== undefined && Date.now() - begunMs > maxAgeWithoutConfirmationMs;
  if (!isOld && !hasChanged) return;
  const why = hasChanged
    ? 'other slots have changed owners since'
    : 'that is too long ago to run it without confirmation';
  throw new TribError('unsafe', `${capital(describe(candidate))}, and ${why}.`, {
    hint: [
      'Nothing was changed. To run it anyway:',
      `  trib apply ${shellWord(file)} --yes`,
      'To delete it:',
      `  trib resume ${formatAddress(plan.seed)} --forget`,
    ].join('\n'),
  });
}

/** "reshard, started 2026-12-18 16:40 (3 h ago): 50 of 100 slots left" */
function describe(candidate: Candidate): string {
  const { left, plan } = candidate;
  if (left === undefined) return `${nameOf(candidate)}: ${formatAddress(plan.seed)} does not answer`;
  const { slots, slotsOfPlan, steps } = left;
  const what =
    slotsOfPlan > 0 && slots > 0
      ? `${slots} of ${slotsOfPlan} slots left`
      : `${steps} ${steps === 1 ? 'step' : 'steps'} left`;
  return `${nameOf(candidate)}: ${what}`;
}

function nameOf({ plan, begunMs }: Unfinished): string {
  if (begunMs === undefined) return plan.operation;
  const begun = new Date(begunMs);
  const two = (part: number): string => String(part).padStart(2, '0');
  const date = `${begun.getFullYear()}-${two(begun.getMonth() + 1)}-${two(begun.getDate())}`;
  const time = `${two(begun.getHours())}:${two(begun.getMinutes())}`;
  return `${plan.operation}, started ${date} ${time} (${roughly(Date.now() - begunMs)} ago)`;
}

function isDone({ plan, left }: Candidate): boolean {
  // These steps restore settings, and the cluster does not show whether that is done.
  const setsBack = plan.steps.some(({ kind }) => kind === 'replica-failover' || kind === 'replica-migration');
  // A node with a new run ID may still be loading, or have lost its keys.
  return left?.steps === 0 && !setsBack && plan.operation !== 'restart';
}

function beside(entry: Unfinished, topology: Topology | undefined): Candidate {
  if (topology === undefined) return { ...entry, left: undefined, hasChanged: false };
  const now = unmovedSlots(entry.plan, topology);
  const hasChanged = entry.otherSlots !== undefined && entry.otherSlots.join() !== now.join();
  // Restarted nodes may have left all addresses of the plan.
  const plan = entry.plan.operation === 'restart' ? { ...entry.plan, seed: topology.seed } : entry.plan;
  return { ...entry, plan, left: leftOf(followFailovers(plan, topology), topology), hasChanged };
}

/** Plans for the cluster, matched by node ID, since addresses may be reused. */
async function ofCluster(
  plans: readonly Unfinished[],
  seeds: readonly Endpoint[],
  session: Session,
): Promise<Candidate[]> {
  // If the given node has failed, query the other nodes of its plan.
  const names = new Set(seeds.map(formatAddress));
  const others = plans
    .map(({ plan }) => addressesIn(plan))
    .filter((addresses) => addresses.some((address) => names.has(formatAddress(address))));
  const topology = await topologyOf([...seeds, ...others.flat()], session);
  const ids = new Set(topology?.nodes.map(({ id }) => id));
  return plans
    .filter(({ plan }) => nodesInPlan(plan).some(({ id }) => ids.has(id)))
    .map((entry) => beside(entry, topology));
}

/** Compares each plan with its own cluster, if that answers. */
async function besideTheirClusters(plans: readonly Unfinished[], session: Session): Promise<Candidate[]> {
  return Promise.all(
    plans.map(async (entry) => {
      const nodes = nodesInPlan(entry.plan);
      const topology = await topologyOf(addressesIn(entry.plan), session).catch(ifFailed(undefined));
      const isSame = topology?.nodes.some(({ id }) => nodes.some((node) => node.id === id)) === true;
      return beside(entry, isSame ? topology : undefined);
    }),
  );
}

function addressesIn(plan: Plan): Address[] {
  return [plan.seed, ...(plan.listed ?? []), ...nodesInPlan(plan).map(({ address }) => address)];
}

async function topologyOf(
  seeds: readonly Address[],
  { credentials, tls, client }: Session,
): Promise<Topology | undefined> {
  for await (const event of look({ seeds, credentials, tls, client })) {
    if (event.type === 'surveyed') return event.topology;
  }
  return undefined;
}
