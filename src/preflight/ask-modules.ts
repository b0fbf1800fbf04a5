/** Collects the facts about modules and search indexes that a plan concerns. Only reads. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { findIndexGaps, indexesOn, type ModuleHost, warningOfGap } from '../cluster/checks/search-indexes.ts';
import { mastersOf, replicasOf } from '../cluster/model/topology.ts';
import type { Text } from '../core/text.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import type { End } from '../plan/steps/step-kind.ts';
import { addedModules } from '../protocol/modules/loaded.ts';
import { askIndexGaps, askModuleHost } from '../survey/search-indexes.ts';
import {
  type Connect,
  type Facts,
  type Follower,
  isWritten,
  keyOfEnd,
  type ModuleFacts,
  serversOf,
} from './facts.ts';

type Known = Pick<Facts, 'plan' | 'topology' | 'flows' | 'outlook'>;
/** Returns each server that answers once. */
type Ask = (ends: readonly (End | undefined)[]) => Promise<ModuleHost[]>;

/** Throws a TribError. */
export async function askModuleFacts(
  known: Known,
  answers: (end: End) => boolean,
  connect: Connect,
): Promise<ModuleFacts> {
  const loaded = new Map(serversOf(known.flows).map((server) => [keyOfEnd(server), server.loadedModules]));
  const asked = new Map<string, Promise<ModuleHost>>();
  const askOne = (end: End): Promise<ModuleHost> =>
    asked.getOrInsertComputed(keyOfEnd(end), () =>
      askModuleHost(connect(end), end.id, loaded.get(keyOfEnd(end))),
    );
  const ask: Ask = (ends) =>
    Promise.all(new Set(ends.flatMap((end) => (end && answers(end) ? askOne(end) : []))));
  // Check a new master too: it gets no keys in this plan, but will get them next.
  const pairs = [...known.flows.filter(isWritten), ...stepsOf(known.plan.steps, 'copy-functions')];
  const sources = await ask(pairs.map(({ source }) => source));
  const targets = indexesOn(sources).length === 0 ? [] : await ask(pairs.map(({ target }) => target));
  const gaps = await askIndexGaps(sources, targets, connect);
  return {
    sources,
    targets,
    gaps,
    lostIndexes: gaps.length === 0 ? [] : await askLostIndexes(known, sources, ask),
    followers: await askFollowers(known, ask),
  };
}

async function askLostIndexes(
  { topology, outlook: { roles }, flows }: Known,
  sources: readonly ModuleHost[],
  ask: Ask,
): Promise<string[]> {
  const stays = ({ id }: End): boolean =>
    id === '' ||
    (roles.has(id) && roles.get(id)?.masterId === undefined) ||
    flows.some(({ way, source }) => source?.id === id && (way === 'take-over' || way === 'promote'));
  const leaving = new Set(indexesOn(sources.filter((source) => !stays(source))));
  if (leaving.size === 0) return [];
  const kept = indexesOn(await ask(mastersOf(topology).filter(stays)));
  return [...leaving].filter((index) => !kept.includes(index));
}

async function askFollowers({ plan, topology, flows, outlook }: Known, ask: Ask): Promise<Follower[]> {
  const follow = async (
    from: End | undefined,
    nodes: readonly End[],
    isNew: boolean,
  ): Promise<Follower[]> => {
    const [master] = nodes.length === 0 ? [] : await ask([from]);
    if (master === undefined || addedModules(master.modules).length === 0) return [];
    return (await ask(nodes)).map((replica) => ({ master, replica, isNew }));
  };
  const written = flows.filter(isWritten);
  const found = await Promise.all([
    // A new cluster of equal servers has no flows.
    ...stepsOf(plan.operation === 'create' ? plan.steps : [], 'replicate').map(({ master, node }) =>
      follow(master, [node], true),
    ),
    ...flows
      .filter(({ way }) => way === 'replicate' || way === 'take-over')
      .map(({ source, target }) => follow(source, [target], true)),
    // A master follows the one that takes its last slot.
    ...written.map(({ source, target }) =>
      follow(target, source && outlook.roles.get(source.id)?.masterId === target.id ? [source] : [], true),
    ),
    ...[...new Set(written.map(({ target }) => target))].map((target) =>
      follow(target, replicasOf(topology, target.id), false),
    ),
  ]);
  return found.flat();
}

/** Warnings about the indexes that are still missing after slots have moved: only now can Redis 8 create them. */
export async function askIndexesLeft({ plan, modules }: Facts, pool: ClientPool): Promise<Text[]> {
  if (stepsOf(plan.steps, 'move-slots').length === 0) return [];
  const askAgain = (host: ModuleHost): Promise<ModuleHost> =>
    askModuleHost(pool.at(host), host.id, host.modules).catch(ifFailed(host));
  const left = (modules?.gaps ?? []).map(async (gap) =>
    findIndexGaps(gap.indexes, await Promise.all(gap.masters.map(askAgain))).map((rest) =>
      warningOfGap({ ...gap, ...rest }),
    ),
  );
  return (await Promise.all(left)).flat();
}
