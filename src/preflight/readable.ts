/** Checks that nodes can read the keys that they receive: format, databases and modules. Pure. */

import { groupBy, sumOf } from '../core/collections.ts';
import { counted, listOf } from '../core/counted.ts';
import { escapeKey } from '../core/escape.ts';
import { say, type Text } from '../core/text.ts';
import type { PreflightResult } from '../plan/reports.ts';
import type { Step } from '../plan/steps/kinds.ts';
import { addedModules, lackingModules, namesOfModules } from '../protocol/modules/loaded.ts';
import { mention } from '../protocol/text/addresses.ts';
import { brandedVersion } from '../protocol/text/server-replies.ts';
import { Scope } from '../transfer/live/scope.ts';
import { remedyForFormat } from '../transfer/readable/remedy.ts';
import {
  type Facts,
  type Flow,
  hasSource,
  isWritten,
  type Mismatch,
  type Server,
  type WithSource,
} from './facts.ts';
import { continues } from './modules.ts';
import { forEach, type Rule, refused, unchecked, unknown, warning } from './rule.ts';

type Pair = WithSource<Flow>;

export const readableRule: Rule = {
  name: 'readable',
  reason: 'incompatible',
  holds: 'The nodes can read the data that they receive.',
  judge(facts) {
    const pairs = facts.flows.filter(hasSource).filter(({ way }) => way !== 'promote');
    if (pairs.some(({ way }) => way === 'sync')) return judgeSync(pairs);
    const followers = (facts.unreadable ?? []).map(({ node, target }) =>
      warning(
        say`${mention(node)} cannot read the data of ${mention(target)}. If it becomes a replica of that master, it repeats full synchronizations without end.`,
        'Remove it with del-node afterwards, or use del-node --drain for its master instead.',
      ),
    );
    return forEach(pairs, (flow) =>
      (flow.mismatches ?? []).flatMap((mismatch) =>
        mismatch.kind === 'unholdable' ? [] : objectionTo(mismatch, flow, facts),
      ),
    )?.concat(followers);
  },
};

/** A sync names each key that its target cannot read, so a scan before every run would only delay it. */
function judgeSync(pairs: readonly Pair[]): PreflightResult[] | undefined {
  const found = pairs.flatMap(({ source, mismatches = [] }) =>
    mismatches.flatMap((mismatch) => (mismatch.kind === 'unholdable' ? { ...mismatch, source } : [])),
  );
  const ofValues = [...groupBy(found, ({ type }) => type)].map(([type, own]) => {
    // Hashes are counted once per source, because each of its routes carries the same count.
    const counts = type === 'hash' ? [...new Map(own.map((one) => [one.source, one])).values()] : own;
    return unholdableValues(
      type,
      sumOf(counts, ({ keys }) => keys),
      pairs[0]?.step,
    );
  });
  const lacking = pairs.flatMap(({ source, target }) =>
    lackingModules(addedModules(source.loadedModules), target.loadedModules),
  );
  if (lacking.length === 0) return ofValues.length > 0 ? ofValues : undefined;
  const modules = listOf('module', [...new Set(namesOfModules(lacking))].sort());
  const message = `A master of the target lacks the ${modules} of the source. The sync will name any keys that it cannot read, and will not finish without them.`;
  return [warning(message, 'Load the modules that your keys need on each node of the target.'), ...ofValues];
}

function unholdableValues(type: string, keys: number, step: Step | undefined): PreflightResult {
  const hasPatterns = step?.kind === 'sync-keys' && new Scope(step).hasPatterns;
  const values =
    type === 'hash'
      ? `${hasPatterns ? 'up to ' : ''}${counted(keys, 'hash', 'hashes')} whose fields expire`
      : `about ${counted(keys, 'key')} of the type ${type}`;
  return warning(
    `The target cannot hold ${values}. The sync copies the other keys, but does not finish or cut over.`,
    `Use ${type === 'hash' ? 'Redis 7.4, Valkey 9 or newer' : 'a target that has this type'}, or leave these keys out with --exclude.`,
  );
}

function objectionTo(
  mismatch: Exclude<Mismatch, { kind: 'unholdable' }>,
  flow: Pair,
  facts: Facts,
): PreflightResult {
  const { source, target, keys } = flow;
  const [from, to] = [titleOf(source), titleOf(target)];
  switch (mismatch.kind) {
    case 'format':
      return isWritten(flow) ? unreadableKeys(flow, facts) : unreadableSnapshot(flow, facts);
    case 'older snapshot':
      return warning(say`${to} can replicate ${from} only while no hash field has a time to live.`);
    case 'unknown format':
      return unchecked(
        say`It is unknown whether ${to} can read the keys of ${from}, which refuses FUNCTION DUMP.`,
        {
          node: source.name,
          command: 'FUNCTION DUMP',
          subject: 'whether the targets can read the keys',
        },
      );
    case 'unknown types':
      return unknown(
        'types',
        say`${to} lacks types that ${from} has. It is unknown whether a key uses them, because SCAN or TYPE was refused.`,
      );
    case 'untested types':
      return unknown(
        listOf('type', mismatch.types),
        say`It is unknown whether ${to} can read the ${listOf('type', mismatch.types)} of ${from}: their modules differ, and a test needs DUMP, RESTORE and a target of version 7 or newer that has a slot.`,
      );
    case 'databases':
      return (keys > 0 ? refused : warning)(
        say`${mention(source.name)} has keys in ${listOf('database', mismatch.databases)}, which ${mention(target.name)} does not have.`,
        say`Restart ${mention(target.name)} as Valkey 9 or newer with cluster-databases ${Math.max(...mismatch.databases) + 1} or more.`,
      );
    case 'modules':
      return warning(
        say`${mention(target.name)} lacks the ${listOf('module', mismatch.modules)} of ${mention(source.name)}. It can read the types of the keys that it receives.`,
      );
    case 'key': {
      const { key, type, modules } = mismatch;
      const [what, needed] =
        modules.length === 0
          ? ['its fields have times to live', 'Redis 7.4, Valkey 9 or newer']
          : [
              `it has the type ${type}`,
              say`a server with the ${listOf('module', modules)} of ${mention(source.name)}`,
            ];
      return refused(
        say`${to} cannot read the key "${escapeKey(key)}" of ${from}: ${what}.`,
        say`Run ${needed} on ${mention(target.name)}.`,
      );
    }
  }
}

function unreadableKeys({ step, source, target, keys }: Pair, { plan }: Facts): PreflightResult {
  const message = say`${titleOf(target)} cannot read the keys of ${titleOf(source)}.`;
  if (step.kind === 'move-slots' && keys === 0 && plan.options.engine !== 'atomic')
    return warning(say`${message} The slots are empty; a write to them may stop the move.`);
  return refused(message, remedyForFormat(target.name, source.info, target.info));
}

function unreadableSnapshot({ source, target }: Pair, facts: Facts): PreflightResult {
  const [master, replica] = [titleOf(source), titleOf(target)];
  if (continues(source.id, target.id, facts))
    return warning(
      say`${replica} will follow ${master} only until it needs a full synchronization. Replace it next.`,
    );
  return refused(
    say`${replica} cannot be a replica of ${master}: it cannot read all data of that version.`,
    'Use a server of the same or a newer version as the replica. To change to an older server or between Redis and Valkey, copy the data to a new cluster with trib sync.',
  );
}

function titleOf({ name, info }: Server): Text {
  return say`${mention(name)} (${brandedVersion(info)})`;
}
