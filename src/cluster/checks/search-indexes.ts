/** Finds masters that lack a search index of other servers, and says how to create it. Pure. */
import { advice, adviceKey, hintText, plusFlags, type Remedy } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { hiddenByInfo } from '../../protocol/modules/index-definition.ts';
import { moduleNamed } from '../../protocol/modules/known.ts';
import { type Modules, searchModuleIn } from '../../protocol/modules/loaded.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import type { ClusterNode } from '../model/topology.ts';
import { inspect } from '../remedies/remedy.ts';

/** A server with its modules. */
export interface ModuleHost extends Pick<ClusterNode, 'id' | 'address'> {
  readonly modules: Modules;
  /** Names of its search indexes; undefined if it refuses FT._LIST. */
  readonly indexes: readonly string[] | undefined;
}

/** Indexes that the same masters lack. */
export interface IndexGap {
  readonly indexes: readonly string[];
  readonly masters: readonly ModuleHost[];
  /** Arguments of FT.CREATE by index, as far as FT.INFO shows them. */
  readonly definitions?: ReadonlyMap<string, readonly string[] | undefined>;
}

/** Further indexes of a gap are named without a command. */
export const maxAdvised = 5;

export function indexesOn(hosts: readonly ModuleHost[]): string[] {
  return hosts.flatMap(({ indexes }) => indexes ?? []);
}

export function findIndexGaps(wanted: readonly string[], masters: readonly ModuleHost[]): IndexGap[] {
  const lacking = (index: string): ModuleHost[] =>
    masters.filter(({ indexes }) => indexes?.includes(index) === false);
  const groups = groupBy([...new Set(wanted)].sort(), (index) => adviceKey(namesOfHosts(lacking(index))));
  groups.delete(adviceKey(''));
  return [...groups.values()].map((indexes) => ({ indexes, masters: lacking(indexes[0] ?? '') }));
}

export function namesOfHosts(hosts: readonly ModuleHost[]): Text {
  return joinText(
    hosts
      .map(({ address }) => formatAddress(address))
      .sort()
      .map(mention),
    ', ',
  );
}

/** "search index a", "search indexes a, b" */
export function namesOfIndexes(indexes: readonly string[]): string {
  return `search ${indexes.length > 1 ? 'indexes' : 'index'} ${indexes.join(', ')}`;
}

export function describeGap({ indexes, masters }: IndexGap): Text {
  const verb = masters.length > 1 ? 'lack' : 'lacks';
  return say`${namesOfHosts(masters)} ${verb} the ${namesOfIndexes(indexes)}: searches will fail, or miss the documents there.`;
}

/** One sentence, or none if all indexes are known. */
export function describeUnlisted(hosts: readonly ModuleHost[]): Text[] {
  const names = namesOfHosts([...new Set(hosts)].filter(({ indexes }) => indexes === undefined));
  return names === '' ? [] : [say`The search indexes of ${names} are unknown, because FT._LIST was refused.`];
}

export function remediesOfGap({ indexes, masters, definitions }: IndexGap): Remedy[] {
  const bare = masters.filter(({ modules }) => searchModuleIn(modules) === undefined);
  // The command that creates an index depends on the module.
  if (bare.length > 0)
    return [inspect(say`Load the search module on ${namesOfHosts(bare)}, and create each index there`)];
  const module = searchModuleIn(masters.flatMap(({ modules }) => modules));
  const create = (module && moduleNamed(module.name, module.version)?.createsMissingIndex) ?? 'FT.CREATE';
  const advised = indexes.slice(0, maxAdvised);
  const remedies = advised.map((index) => {
    const definition = definitions?.get(index);
    return inspect(
      definition ? `Create ${index}` : `Create ${index} with the arguments of its FT.CREATE`,
      plusFlags(advice`trib call HOST:PORT ${create} ${index} ${definition ?? 'ARGUMENTS'}`, '--masters'),
    );
  });
  if (indexes.length > maxAdvised) remedies.push(inspect('Do the same for the others'));
  const text = advised.some((index) => definitions?.get(index))
    ? `Add any ${hiddenByInfo} yourself, because FT.INFO does not show them`
    : 'Then add any aliases and synonyms';
  return [...remedies, inspect(text)];
}

export function warningOfGap(gap: IndexGap): Text {
  return say`${describeGap(gap)} ${hintText(remediesOfGap(gap), ' ')}`;
}
