/** Compares the settings of all nodes, and changes one everywhere. */

import type { ClusterNode, Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { diffSettings } from '../../cluster/settings/setup-diff.ts';
import type { SeededOptions } from '../../context/options.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { outsiderWarnings, refuseSecondCluster } from '../../engine/listed-outsiders.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { membersOf, withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, type TribEvent, unchanged } from '../../events/events.ts';
import { canonicalName, isSecretSetting } from '../../protocol/text/directives.ts';
import { partsForSetting, requireSetups, surveySetups } from '../../survey/setups.ts';
import { survey } from '../../survey/survey.ts';
import { loginDuring } from './next-password.ts';
import { leftOut, type OutageOptions, refuseDenied } from './outage.ts';
import { planSetConfig, type SettingRequest } from './plan.ts';

export interface ConfigDiffOptions extends SeededOptions, Pick<SettingRequest, 'only'> {}
export interface ConfigSetOptions extends SeededOptions, SettingRequest, OutageOptions {}

/** Ends with a "finished" event; `ok` if every node answers and no setting differs. */
export function configDiff(options: ConfigDiffOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* ({ pool, elapsedMs }) {
    const topology = await survey(pool, options.seeds, { reportDenied: true });
    refuseSecondCluster(topology);
    yield* outsiderWarnings(topology);
    const nodes = chosen(topology, options);
    const { setups, unknown } = await surveySetups(pool, nodes, {
      settings: ['*'],
      users: true,
      optional: ['users'],
    });
    const differences = diffSettings(setups);
    yield { type: 'settings-compared', compared: setups.length, differences, unknown };
    refuseDenied(nodes);
    yield finishedWithoutMoves('config-diff', differences.length + unknown.length === 0, elapsedMs());
  });
}

/** Ends with a "finished" event, without `ok` if a node has refused and the changes were undone. Throws a TribError. */
export function configSet(options: ConfigSetOptions): AsyncGenerator<TribEvent, void> {
  const name = canonicalName(options.name);
  const secretValue = isSecretSetting(name) ? options.value : undefined;
  const all = { ...membersOf(options), ...loginDuring(name, secretValue, options), secretValue };
  return withContext(all, async function* (context) {
    const topology = await survey(context.pool, options.seeds, { reportDenied: true });
    yield { type: 'surveyed', topology };
    const nodes = chosen(topology, options);
    const reached = nodes.filter(({ view }) => view !== undefined || !options.skipUnreachable);
    if (reached.length === 0)
      throw new TribError('unsafe', `None of the ${options.only} answers.`, { reason: 'unreachable' });
    const plan = planSetConfig(
      topology,
      await requireSetups(context.pool, reached, partsForSetting(name)),
      options,
    );
    const finished = plan.steps.length > 0 ? yield* runPlan(plan, topology, context) : undefined;
    const words = [
      name,
      ...(secretValue ? [] : [options.value]),
      ...(options.only ? [`--${options.only}`] : []),
      ...(options.rewrite ? ['--rewrite'] : []),
    ];
    const login = name === 'requirepass' ? 'log in with the old password, and run ' : '';
    if (finished?.ok !== false)
      yield* leftOut(nodes, say`${login}${advice`trib config set ${seedsOf(topology)} ${words}`}`);
    if (finished !== undefined) yield finished;
    else yield* unchanged('config-set', `${name} has that value already.`, context.elapsedMs());
  });
}

function chosen({ nodes }: Topology, { only }: ConfigDiffOptions): ClusterNode[] {
  // A master that has failed and lost its slots returns as a replica.
  const roleOf = ({ role, view, slotCount }: ClusterNode) =>
    view === undefined && slotCount === 0 ? 'replica' : role;
  const found = nodes.filter((node) => only === undefined || only === `${roleOf(node)}s`);
  if (found.length === 0) throw new TribError('usage', `The cluster has no ${only}.`);
  return found;
}
