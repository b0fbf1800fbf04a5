/** `trib resume`: finishes a plan that was interrupted. */

import { Readable } from 'node:stream';
import { boolean } from '@oclif/core/flags';
import { textWithAccess } from '../../cli/access/advised-access.ts';
import { type Access, accessOf } from '../../cli/access/connection.ts';
import { approvesAll } from '../../cli/access/environment.ts';
import { impliedCluster, noCluster, parseCluster } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { moveFlags } from '../../cli/flags/move.ts';
import { restartFlags } from '../../cli/flags/restart.ts';
import {
  type ChangeFlags,
  changeFlags,
  copySetupFlags,
  dataLossFlags,
  downtimeFlags,
  guardFlags,
  redirectFlags,
  volumeFlags,
} from '../../cli/flags/shared.ts';
import { sourceFlags } from '../../cli/flags/source.ts';
import { profileWord } from '../../cli/profiles/word.ts';
import { Asker } from '../../cli/questions/ask.ts';
import { askForOne } from '../../cli/questions/prompts.ts';
import { Runner } from '../../cli/runner.ts';
import { describeRun, nameOfRun, reportOf } from '../../cli/runs/describe-run.ts';
import { setAsideFilesOf } from '../../cli/runs/earlier-losses.ts';
import { type EarlierRun, meaningOf } from '../../cli/runs/meaning-of-run.ts';
import { firstToResume, SavedPlans, type Unfinished } from '../../cli/runs/saved-plans.ts';
import type { Session } from '../../cli/session.ts';
import { writeWarning } from '../../cli/views/marks.ts';
import { writeResult } from '../../cli/views/result.ts';
import { notice, paragraph } from '../../cli/views/terminal/text.ts';
import { advice, asAlternative, asState, describeRemedy } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { asLines, plainText } from '../../core/render.ts';
import { capital } from '../../core/sentence.ts';
import { detail, joinText, say, type Text, verbatim, withDetails } from '../../core/text.ts';
import { unchanged } from '../../events/events.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import { describeBarred } from '../../plan/hold-followers.ts';
import type { RunningJob } from '../../plan/job-reports.ts';
import type { Plan } from '../../plan/plan.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { applyPlan, clustersOfPlan } from '../apply/command.ts';
import { refuseOtherDatabase } from '../apply/other-database.ts';
import { besideTheirClusters, jobsBeside, ofCluster } from './candidates.ts';
import { setAsideAbsent } from './set-aside.ts';

export class Resume extends TribCommand {
  static override group = { name: 'repair', position: 2 } as const;
  static override summary = 'Finish an interrupted operation.';
  static override description =
    'trib saves every plan on this machine before the first change and deletes it when it is done. After a crash, a lost connection or Ctrl-C, this command shows when a plan was started and what is left of it, and finishes it. After a failure during a move it says whether keys were lost, and puts them back from its copies. If clients may have deleted them, it writes the copies to a file for "trib restore" instead. With HOST:PORT, only plans for that cluster count. If there are several plans, you choose one; in a script, they are listed and the exit code is 2. With HOST:PORT and --yes the latest move runs, or else the latest plan, unless one of them deletes keys. Of a finished plan that has reported a loss, it shows that report once more; the command of that plan is then no longer refused.\n\nWith --yes, a plan is refused (exit code 5) if it was started more than 24 hours ago or if other slots have changed owners since, unless it left slots half moved. "trib apply FILE" runs it anyway.\n\nIf a plan no longer fits the cluster, nothing is changed and the exit code is 5.';
  static override usage = 'resume [HOST:PORT]';
  static override examples = [
    '<%= config.bin %> resume',
    '<%= config.bin %> resume 127.0.0.1:7000 --yes',
    '<%= config.bin %> resume 127.0.0.1:7000 --forget',
  ];
  static override flags = {
    durable: moveFlags.durable,
    'no-save': moveFlags['no-save'],
    'no-promote': moveFlags['no-promote'],
    ...copySetupFlags,
    ...downtimeFlags,
    ...redirectFlags,
    ...guardFlags,
    ...dataLossFlags,
    ...volumeFlags,
    ...changeFlags,
    ...sourceFlags,
    ...restartFlags,
    'if-exists': boolean({ summary: 'Succeed if there is nothing to resume or forget.' }),
    forget: boolean({
      summary: 'Delete the unfinished plans, with their copies of keys, and leave the cluster as it is.',
      exclusive: ['dry-run', 'join-timeout'],
    }),
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Resume);
    const savedPlans = new SavedPlans();
    const cluster = words.length === 0 ? ((await impliedCluster()) ?? noCluster) : await parseCluster(words);
    const { seeds } = cluster;
    const session = await this.session(flags, cluster, { source: noCluster, sharesTls: true });
    // Each profile gets only its own credentials.
    const hasOwnAccess = ({ profile, sourceProfile }: Plan): boolean =>
      sourceProfile !== undefined || (profile !== undefined && seeds.length === 0);
    const clustersOf = (plan: Plan) => clustersOfPlan(plan, { ...cluster, origin: undefined });
    const accessFor = async (plan: Plan): Promise<Access> =>
      hasOwnAccess(plan) ? accessOf(flags, ...(await clustersOf(plan))) : session;
    savedPlans.requireReadable();
    const all = plansIn(savedPlans, flags.forget);
    const hasUnreadable = warnOfUnreadable(savedPlans, session);
    const found =
      seeds.length === 0 ? await besideTheirClusters(all, accessFor) : await ofCluster(all, seeds, session);
    // A plan that cannot be read may be unfinished.
    const ending = { ifExists: flags['if-exists'] && !hasUnreadable, forgets: flags.forget };
    const endWithNothing = (error: TribError) => reportNothing(error, ending, savedPlans, session);
    if (found.length === 0) return endWithNothing(nothingFound(savedPlans, seeds.length > 0));
    if (flags.forget) {
      if (seeds.length === 0 && found.length > 1) throw severalToForget(found);
      return forget(found, seeds.length === 0 ? accessFor : async () => session, savedPlans, session);
    }
    const done = found.filter((candidate) => meaningOf(candidate, savedPlans).is === 'finished');
    const reported = closeFinished(done, flags, savedPlans, session);
    const left = found.filter((candidate) => !done.includes(candidate));
    if (left.length === 0 && reported !== undefined) return endAfterReport(reported, flags, session);
    const [latest] = left;
    if (latest === undefined)
      return endWithNothing(nothingToResume(flags['dry-run'] ? [] : done, seeds.length > 0));
    const chosen = await choose(latest, left, flags, session, seeds.length > 0);
    refuseOtherDatabase(chosen.plan, words);
    const isAsked = !(flags.yes || approvesAll(process.env));
    if (!isAsked) refuseAbandoned(chosen, savedPlans);
    if (session.mode === 'human') session.write(headingOf(chosen, session));
    warnOfSetAside(chosen, savedPlans, session);
    const own = hasOwnAccess(chosen.plan)
      ? await this.session(flags, ...(await clustersOf(chosen.plan)))
      : session;
    await applyPlan(chosen, flags, this.advisingFor(own, chosen.plan), { recoversAll: true });
  }
}

/**
 * Deletes plans that are done. One that has reported a loss has stayed until now, so that a retry of its
 * request does not pass for a success. Shows such reports once more, and returns the latest of these runs.
 */
function closeFinished(
  done: readonly EarlierRun[],
  flags: ChangeFlags,
  savedPlans: SavedPlans,
  session: Session,
): EarlierRun | undefined {
  const reported = done.filter(({ failed }) => failed?.losses.length);
  for (const run of reported) {
    const { text, parts } = reportOf(run, run.failed?.losses ?? []);
    const report = textWithAccess(joinText([text, ...parts.map(describeRemedy)]), session.sides);
    session.printError(...notice('warning', report, session));
  }
  if (!flags['dry-run']) for (const run of done) savedPlans.remove(run.file);
  return reported[0];
}

/** Warns of each saved plan that cannot be read. Returns true if there is one. */
function warnOfUnreadable(savedPlans: SavedPlans, session: Session): boolean {
  const files = savedPlans.unreadable();
  for (const file of files)
    session.printError(
      say`Skipping ${file}, which this trib cannot read as a plan. For the reason: ${advice`trib apply ${file} --dry-run`}`,
    );
  return files.length > 0;
}

/** Throws the error, unless the operator accepts that there is nothing to resume. */
function reportNothing(
  error: TribError,
  { ifExists, forgets }: { readonly ifExists: boolean; readonly forgets: boolean },
  savedPlans: SavedPlans,
  session: Session,
): void {
  if (forgets) warnOfKept(savedPlans, session);
  if (!ifExists) throw error;
  const result = { ok: true, changed: false, unchanged: true, ...(forgets && { deleted: [] }) };
  if (session.mode === 'human') session.print(error.message);
  else writeResult(session, 'resume', result);
}

function endAfterReport({ plan }: EarlierRun, flags: ChangeFlags, session: Session): Promise<void> {
  const state = flags['dry-run']
    ? 'The plan is done. Its command is refused until you resume without --dry-run.'
    : 'The plan is done, and its command is no longer refused.';
  const runner = new Runner(session, { output: {}, flags });
  return runner.run(
    Readable.from(unchanged(plan.operation, state, 0).map((event) => runner.options.outcome.saw(event))),
  );
}

function headingOf(run: EarlierRun, session: Session): string {
  const text = say`Unfinished: ${describeRun(run)}`;
  return asLines(session.isTerminal ? paragraph(text, session) : [text]);
}

function plansIn(savedPlans: SavedPlans, forgets: boolean): Unfinished[] {
  return [
    ...savedPlans.ended(),
    ...savedPlans.movesWithoutPlan(),
    ...(forgets ? savedPlans.unsavedWithoutPlan() : []),
  ];
}

async function forget(
  found: readonly EarlierRun[],
  accessFor: (plan: Plan) => Promise<Access>,
  savedPlans: SavedPlans,
  session: Session,
): Promise<void> {
  const jobs = await jobsBeside(found, accessFor);
  const nodes = found.flatMap(({ plan }) => nodesInPlan(plan));
  const hadCopies = savedPlans.hasCopiesOf(nodes);
  const earlierFiles = savedPlans.setAsideFiles();
  for (const run of found.filter(({ topology }) => topology !== undefined))
    for await (const event of setAsideAbsent(run, savedPlans.dir, await accessFor(run.plan)))
      if (event.type === 'note') writeWarning(event.message, session);
  const setAside = savedPlans.setAsideFiles().filter((file) => !earlierFiles.includes(file));
  savedPlans.forgetJournalOf(nodes);
  for (const { file } of found) savedPlans.forget(file);
  if (setAside.length > 0) {
    warnOfRest(found, jobs, session);
    throw new TribError('failed', 'The plan is deleted, but its target has failed and may lack moved keys.', {
      reason: 'keys-in-doubt',
      hint: `Their copies are in ${setAside.join(' and ')}.`,
    });
  }
  const deleted = found.map(({ plan }) => plan.operation);
  if (session.mode === 'human')
    session.print(
      `Deleted plans: ${deleted.join(', ')}${hadCopies ? ', with their copies of keys' : ''}. The cluster was not changed.`,
    );
  else if (session.mode === 'events')
    writeResult(session, 'resume', { changed: deleted.length > 0, deleted });
  else session.print(`${JSON.stringify({ ok: true, changed: deleted.length > 0, deleted })}`);
  warnOfKept(savedPlans, session);
  warnOfRest(found, jobs, session);
}

/** Warns of what deleting the plans does not end: a temporary setting, or a process that still runs. */
function warnOfRest(found: readonly EarlierRun[], jobs: readonly RunningJob[], session: Session): void {
  for (const { plan, topology } of found) {
    const barred = topology && describeBarred(plan, topology);
    if (barred !== undefined) writeWarning(barred, session);
  }
  for (const { operation, host, pid } of jobs) {
    if (!found.some(({ plan }) => plan.operation === operation)) continue;
    const text = `Process ${pid} on ${host} is still running trib ${operation}. Deleting a plan does not stop it: end that process.`;
    writeWarning(text, session);
  }
}

/** The run that set these copies aside may have been a repair, so the operator may not have seen its advice. */
function warnOfSetAside(run: EarlierRun, savedPlans: SavedPlans, session: Session): void {
  for (const file of setAsideFilesOf(run, savedPlans)) {
    const text = say`${file} has copies of absent keys. Unless you have restored them, or their master was shut down cleanly: ${advice`trib restore ${file} ${formatAddress(run.plan.seed)}`}`;
    session.printError(...notice('warning', textWithAccess(text, session.sides), session));
  }
}

function warnOfKept(savedPlans: SavedPlans, session: Session): void {
  const { listsDir } = savedPlans;
  if (listsDir !== undefined && session.mode === 'human')
    session.print(`Kept ${listsDir}, with the full texts of long messages, which can name keys.`);
  for (const file of savedPlans.keptFiles())
    writeWarning(
      `Kept ${file}, which may have the only copies of keys. Delete it once you no longer need them.`,
      session,
    );
}

/** The plan to finish. `left` begins with `latest`. */
async function choose(
  latest: EarlierRun,
  left: readonly EarlierRun[],
  flags: ChangeFlags,
  session: Session,
  isNamed: boolean,
): Promise<EarlierRun> {
  if (left.length === 1) return latest;
  const asker = new Asker(session);
  const preferred = isNamed && (flags.yes || approvesAll(process.env)) && firstToResume(left);
  if (preferred) {
    for (const other of left.filter((run) => run !== preferred))
      writeWarning(
        say`This run leaves the unfinished ${describeRun(other)}. To finish it, resume again.`,
        session,
      );
    return preferred;
  }
  if (!asker.hasPrompts || flags.yes) throw severalPlans(left);
  const choices = left.map((candidate) => ({
    name: plainText(describeRun(candidate)),
    value: candidate.file,
  }));
  const file = await askForOne('Which plan do you want to finish?', choices);
  return left.find((candidate) => candidate.file === file) ?? latest;
}

function nothingToResume(done: readonly EarlierRun[], isNamed: boolean): TribError {
  const finished = done.map((run) => asState(`Removed a plan that is already done: ${nameOfRun(run)}.`));
  const what = say`${isNamed ? 'No unfinished plan on this machine is for that cluster' : 'All plans saved on this machine are done'}. To finish slots that another tool or machine left half moved: ${advice`trib fix HOST:PORT`}`;
  return new TribError('usage', 'There is nothing to resume.', {
    reason: 'nothing-to-resume',
    hint: [...finished, what],
  });
}

function nothingFound(savedPlans: SavedPlans, isNamed: boolean): TribError {
  if (!savedPlans.hasRunningPlan()) return nothingToResume([], isNamed);
  return new TribError('usage', 'There is nothing to resume.', {
    reason: 'nothing-to-resume',
    hint: say`A trib on this machine is still running a plan. To see or pause the jobs of a cluster: ${advice`trib pace HOST:PORT`}`,
  });
}

function commentOn(run: EarlierRun): Text {
  return verbatim(`# ${plainText(describeRun(run))}`);
}

function severalToForget(found: readonly EarlierRun[]): TribError {
  const list = found.map((run) => say`${detail(run.file)}\n${commentOn(run)}`);
  return new TribError('usage', joinText([`${found.length} plans are unfinished:`, ...list]), {
    hint: say`To drop one plan, delete its file. To delete the plans of a cluster: ${advice`trib resume HOST:PORT --forget`}`,
  });
}

function severalPlans(found: readonly EarlierRun[]): TribError {
  const list = found.map(
    (candidate) => say`${detail(advice`trib apply ${candidate.file}`)}\n${commentOn(candidate)}`,
  );
  return new TribError('usage', `${found.length} plans are unfinished. Choose one.`, {
    hint: [
      ...list.map((text, at) => (at === 0 ? text : asAlternative(text))),
      asState('These commands run the plans. To drop one plan, delete its file.'),
      asAlternative(say`To delete the plans of a cluster: ${advice`trib resume HOST:PORT --forget`}`),
    ],
  });
}

/** Throws a TribError ("unsafe") for a plan that needs a new confirmation: it is old, or the cluster has changed. */
function refuseAbandoned(candidate: EarlierRun, savedPlans: SavedPlans): void {
  const { file, plan } = candidate;
  const meaning = meaningOf(candidate, savedPlans);
  if (meaning.is !== 'abandoned') return;
  const cluster = plan.profile === undefined ? formatAddress(plan.seed) : profileWord(plan.profile);
  const why =
    meaning.neglect === 'other-slots-moved'
      ? 'other slots have changed owners since'
      : 'that is too long ago to run it without confirmation';
  throw new TribError('unsafe', say`${capital(describeRun(candidate))}, and ${why}.`, {
    unchanged: true,
    reason: 'plan-outdated',
    hint: [
      withDetails('To run it anyway:', [advice`trib apply ${file} --yes`]),
      asAlternative(withDetails('To delete it:', [advice`trib resume ${cluster} --forget`])),
    ],
  });
}
