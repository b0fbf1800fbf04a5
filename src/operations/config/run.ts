/** Compares the settings of all nodes, and changes one everywhere. */

import { diffSettings } from '../../cluster/setup-diff.ts';
import type { ClusterNode, Topology } from '../../cluster/topology.ts';
import { finishedWithoutMoves, type TribEvent, unchanged } from '../../context/events.ts';
import type { SeededOptions } from '../../context/options.ts';
import { TribError } from '../../core/errors.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { membersOf, withContext } from '../../engine/with-context.ts';
import { canonicalName, isSecretSetting } from '../../protocol/text/directives.ts';
import { partsForSetting, requireSetups, surveySetups } from '../../survey/setups.ts';
import { survey } from '../../survey/survey.ts';
import { loginDuring } from './next-password.ts';
import { planSetConfig, type SettingRequest } from './plan.ts';

export interface ConfigDiffOptions extends SeededOptions, Pick<SettingRequest, 'only'> {}
export interface ConfigSetOptions extends SeededOptions, SettingRequest {}

/** Ends with a "finished" event; `ok` if every node answers and no setting differs. */
export function configDiff(options: ConfigDiffOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* ({ pool, elapsedMs }) {
    const nodes = chosen(await survey(pool, options.seeds), options);
    const { setups, unknown } = await surveySetups(pool, nodes, { settings: ['*'] });
    const differences = diffSettings(setups);
    yield { type: 'settings-compared', compared: setups.length, differences, unknown };
    yield finishedWithoutMoves('config-diff', differences.length + unknown.length === 0, elapsedMs());
  });
}

/** Ends with a "finished" event, without `ok` if a node has refused and the changes were undone. Throws a TribError. */
export function configSet(options: ConfigSetOptions): AsyncGenerator<TribEvent, void> {
  const name = canonicalName(options.name);
  const secretValue = isSecretSetting(name) ? options.value : undefined;
  const all = { ...membersOf(options), ...loginDuring(name, secretValue, options), secretValue };
  return withContext(all, async function* (context) {
    const topology = await survey(context.pool, options.seeds);
    yield { type: 'surveyed', topology };
    const setups = await requireSetups(context.pool, chosen(topology, options), partsForSetting(name));
    const plan = planSetConfig(topology, setups, options);
    if (plan.steps.length > 0) yield yield* runPlan(plan, topology, context);
    else yield* unchanged('config-set', `${name} has that value already.`, context.elapsedMs());
  });
}

function chosen({ nodes }: Topology, { only }: ConfigDiffOptions): ClusterNode[] {
  const found = nodes.filter(({ role }) => only === undefined || only === `${role}s`);
  if (found.length === 0) throw new TribError('usage', `The cluster has no ${only}.`);
  return found;
}
