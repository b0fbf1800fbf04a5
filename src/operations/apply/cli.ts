/** Runs `trib apply` with a plan or a topology file. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import type { Unfinished } from '../../cli/journal.ts';
import { moveFlags } from '../../cli/move-flags.ts';
import { readNamedFile } from '../../cli/named-file.ts';
import { type RestartFlags, restartFlags } from '../../cli/restart-flags.ts';
import type { OpenSession, Session } from '../../cli/session.ts';
import { sourceFlags } from '../../cli/source-flags.ts';
import { TribError } from '../../core/errors.ts';
import { parsePlan } from '../../plan/plan-file.ts';
import { type Address, parseEndpoints } from '../../protocol/text/addresses.ts';
import { restartMeansOf } from '../restart/exec.ts';
import { type ApplyFlags, runApplyTopology } from '../topology/cli.ts';
import { outputOf, withSlotsLeft } from './lines.ts';
import { apply } from './run.ts';

export async function runApply(
  words: readonly string[],
  flags: ApplyFlags & RestartFlags & { readonly given: ReadonlySet<string> },
  openSession: OpenSession,
): Promise<void> {
  const [file, ...others] = words;
  const oneFile = new TribError('usage', 'Expected one FILE: a plan or a topology file.');
  if (file === undefined || !others.every((word) => /(^|:)\d+\b/.test(word))) throw oneFile;
  const seeds = parseEndpoints(others);
  const text = await readNamedFile(file, { mayBePlan: true });
  if (!isPlan(text)) {
    if (seeds.length > 0) throw oneFile;
    refuseFlags(
      flags.given,
      Object.keys({ ...sourceFlags, ...restartFlags }),
      `--FLAG only works with plans, and ${file} is a topology file`,
    );
    await runApplyTopology(file, text, flags, openSession);
    return;
  }
  const plan = parsePlan(text);
  const ofTopologies = ['prune', 'plan', 'allow-few-masters', ...Object.keys(moveFlags)];
  refuseFlags(flags.given, ofTopologies, `--FLAG only works with topology files, and ${file} is a plan`);
  await applyPlan({ file, plan }, seeds, flags, await openSession(seeds));
}

/** `why` contains FLAG as a placeholder for the name. Throws a TribError ("usage"). */
function refuseFlags(given: ReadonlySet<string>, names: readonly string[], why: string): void {
  const name = names.find((one) => given.has(one));
  if (name !== undefined) throw new TribError('usage', `${why.replace('FLAG', name)}.`);
}

/** True for JSON with a "format" field, even if truncated. Topology files contain "nodes". */
function isPlan(text: string): boolean {
  return /^\s*\{/.test(text) && (/"format"\s*:/.test(text) || !/\bnodes\b/.test(text));
}

/** Runs the unfinished steps of a plan. */
export async function applyPlan(
  { file, plan }: Pick<Unfinished, 'file' | 'plan'>,
  seeds: readonly Address[],
  flags: ChangeFlags & RestartFlags,
  session: Session,
): Promise<void> {
  if (plan.operation !== 'restart' && (flags.exec ?? flags['restart-timeout']) !== undefined)
    throw new TribError(
      'usage',
      `--exec and --restart-timeout only work with the plan of a restart, not of ${plan.operation}.`,
    );
  const means = restartMeansOf(flags);
  await runChange(
    session,
    { output: await outputOf(plan), planOrigin: file, flags, question: 'Do you want to run this plan?' },
    (options) => withSlotsLeft(apply({ ...options, ...means, plan, seeds })),
  );
}
