/** Plans the change of one setting. Pure. */

import { namesOf, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { type Setup, settingOf } from '../../cluster/settings/setup.ts';
import { namesIn } from '../../cluster/settings/setup-diff.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { suggestionFor } from '../../core/suggest.ts';
import { say } from '../../core/text.ts';
import { type PlainPlan, plainPlan } from '../../plan/plan.ts';
import {
  belongsToOneNode,
  canonicalName,
  canonicalValue,
  isSecretSetting,
} from '../../protocol/text/directives.ts';

export interface SettingRequest {
  /** The name of the setting, such as "maxmemory". */
  readonly name: string;
  /** The new value, as for CONFIG SET. */
  readonly value: string;
  /** Include only the masters, or only the replicas. Default: all nodes. */
  readonly only?: 'masters' | 'replicas' | undefined;
  /** Also save the setting in the configuration files. */
  readonly rewrite?: boolean | undefined;
  /** Proceed although nodes will refuse writes or connections. */
  readonly allowDowntime?: boolean | undefined;
}

/** The plan has no step if there is nothing to do. Throws a TribError ("usage"). */
export function planSetConfig(
  topology: Topology,
  setups: readonly Setup[],
  request: SettingRequest,
): PlainPlan {
  const { value, only, rewrite = false, allowDowntime: downtime = false } = request;
  const name = canonicalName(request.name);
  refuseName(name, setups, topology);
  if (name === 'requirepass' && only !== undefined)
    throw new TribError('usage', `A failover swaps the roles, so requirepass cannot be set with --${only}.`);
  const isSet = (setup: Setup): boolean =>
    canonicalValue(name, settingOf(setup, name) ?? '') === canonicalValue(name, value);
  const isSecret = isSecretSetting(name);
  // Servers read an empty size as 0, which often means no limit. It is more likely an unset variable of a script.
  if (value === '' && !isSecret && setups.every((setup) => /^\d+$/.test(settingOf(setup, name) ?? '')))
    throw new TribError('usage', `${name} needs a number, but the value is empty.`);
  // An interrupted run may have left masterauth behind requirepass.
  if (!rewrite && !isSecret && setups.every(isSet)) return plainPlan('config-set', topology.seed, []);
  const targets = replicasFirst(setups, topology).map((setup) => ({
    node: setup.node,
    ...(!isSecret && { old: settingOf(setup, name) }),
  }));
  const shown = (!isSecret || value === '') && { value };
  return plainPlan('config-set', topology.seed, [
    { kind: 'set-config', name, ...shown, targets, ...(only && { only }), rewrite, downtime },
  ]);
}

export function replicasFirst(setups: readonly Setup[], topology: Topology): Setup[] {
  const rankOf = ({ node }: Setup): number => Number(nodeById(topology, node.id)?.role === 'master');
  return setups.toSorted((a, b) => rankOf(a) - rankOf(b));
}

function refuseName(name: string, setups: readonly Setup[], topology: Topology): void {
  const lacking = setups.filter(({ settings }) => !settings.has(name)).map(({ node }) => node);
  if (lacking.length === setups.length) {
    const near = suggestionFor(name, namesIn(setups, 'settings'));
    // Do not repeat the name: it may be a misplaced password.
    throw new TribError(
      'usage',
      `No node has a setting of that name.${near ? ` Did you mean ${near}?` : ''}`,
    );
  }
  if (belongsToOneNode(name))
    throw new TribError('usage', `${name} belongs to one node: set it there with CONFIG SET.`, {
      // The nodes of a host cannot share a port or a data file, but they can share the files for TLS.
      hint: /^tls-.*file$/.test(name)
        ? say`If all nodes use the same path, this sets it and reloads their certificates: ${advice`trib call ${seedsOf(topology)} config set ${name} FILE`}`
        : undefined,
    });
  if (lacking.length > 0)
    throw new TribError('usage', say`There is no setting ${name} on ${namesOf(lacking)}.`);
}
