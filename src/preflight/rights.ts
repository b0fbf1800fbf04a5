/** Lists the commands without which a plan would stop halfway, and refuses it if a node denies one. Pure. */

import { replicasOf, type Topology } from '../cluster/model/topology.ts';
import { asAlternative, withFlag } from '../core/advice.ts';
import { groupBy } from '../core/collections.ts';
import { say, type Text } from '../core/text.ts';
import { traitsOf } from '../move/protocol.ts';
import { type Plan, skipsSave } from '../plan/plan.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { kindOf } from '../plan/steps/kinds.ts';
import type { Right } from '../plan/steps/step-kind.ts';
import { mention } from '../protocol/text/addresses.ts';
import { hasAppendOnlyFile } from '../protocol/text/info.ts';
import { crashesAtExpiry } from '../protocol/text/server-bugs.ts';
import { replicatesSetSlot, versionOf } from '../protocol/text/server-replies.ts';
import { needsOfRules } from './compactions.ts';
import { propagatedDeletions } from './deletions.ts';
import { hasReplica, needsRewrite, savesSnapshots } from './durability.ts';
import type { Denial, Facts, Flow, Purpose } from './facts.ts';
import { couldBeAtomic, isRepair, movesToCopy, showsProtection } from './protection.ts';
import { note, noteAbout, type Rule, refused, unknown, warning } from './rule.ts';

export interface Need extends Right {
  /** Keys for which it must allow them. */
  readonly keys?: readonly Buffer[];
  /** Commands that the server itself propagates. They must exist, but the user needs no right to them. */
  readonly propagated?: readonly string[];
  /** Set if the plan can do without them. */
  readonly onlyFor?: Purpose;
}

const setSlot = 'cluster|setslot';
const countKeys = 'cluster|countkeysinslot';

export function needsOf(plan: Plan, flows: readonly Flow[], topology: Topology): Need[] {
  const { steps, options } = plan;
  const copied = movesToCopy({ plan, topology, flows });
  const needsOfWay = (flow: Flow): Need[] => {
    const propagated = propagatedDeletions(flow, topology);
    return [...needsOfFlow(flow), ...needsOfTake(flow, topology)].map((need) =>
      need.node === flow.source ? { ...need, propagated } : need,
    );
  };
  const needsOfEngines = (flow: Flow): Need[] => {
    if (flow.way !== 'atomic') return needsOfWay(flow);
    const counting = flow.source === undefined ? [] : [{ node: flow.source, commands: [countKeys] }];
    if (options.engine !== 'auto') return [...counting, ...needsOfWay(flow)];
    const ofMigrate = needsOfWay({ ...flow, way: 'migrate' }).filter(({ onlyFor }) => onlyFor === undefined);
    return [
      ...counting,
      ...optional(needsOfWay(flow), 'atomic migration'),
      ...optional(ofMigrate, 'fallback'),
    ];
  };
  return [
    ...steps.flatMap((step) => kindOf(step).rights(step, topology)),
    ...flows.flatMap(needsOfEngines),
    ...flows.flatMap(needsOfRules),
    ...(options.durable === true
      ? [...copied.flatMap(needsOfCopies), ...copied.flatMap(needsOfSaving)]
      : [
          ...optional(copied.flatMap(needsOfCopies), 'copies'),
          ...optional(needsOfSnapshots({ plan, topology, flows }), 'saving'),
        ]),
  ];
}

/** See `takeCommands`. */
function needsOfTake({ step, way, target }: Flow, topology: Topology): Need[] {
  if (step.kind !== 'move-slots' || way !== 'migrate') return [];
  const { takesBy } = traitsOf(target.info, replicasOf(topology, target.id).length > 0);
  const commands = ['cluster|bumpepoch', 'cluster|delslots', 'cluster|addslots'];
  return takesBy === 'ADDSLOTS in a transaction' ? [{ node: target, commands }] : [];
}

function needsOfCopies({ source, target, sample }: Flow): Need[] {
  if (source === undefined) return [];
  return [
    {
      node: source,
      commands: ['dump', 'pttl', ...(crashesAtExpiry(source.info) ? ['eval_ro'] : [])],
      keys: sample,
    },
    { node: target, commands: ['dump', 'asking'], keys: sample },
  ];
}

function needsOfSaving({ target }: Flow): Need[] {
  const saving = [
    ...(savesSnapshots(target) ? ['bgsave'] : []),
    ...(needsRewrite(target) ? ['bgrewriteaof'] : []),
  ];
  return [{ node: target, commands: ['config|get', ...saving] }];
}

/** Only a snapshot keeps the keys of a target that has neither a replica nor an append only file. */
function needsOfSnapshots(scope: Pick<Facts, 'plan' | 'topology' | 'flows'>): Need[] {
  if (skipsSave(scope.plan.options)) return [];
  return scope.flows.flatMap(({ step, target, keys }) =>
    step.kind === 'move-slots' && keys > 0 && savesSnapshots(target) && !hasReplica(target, scope)
      ? { node: target, commands: ['bgsave'] }
      : [],
  );
}

function optional(needs: readonly Need[], onlyFor: Purpose): Need[] {
  return needs.map((need) => ({ ...need, onlyFor }));
}

function needsOfFlow({ step, way, source, target, keys, sample }: Flow): Need[] {
  const on = (node: Need['node'] | undefined, ...commands: string[]): Need[] =>
    node === undefined ? [] : [{ node, commands, keys: sample }];
  switch (way) {
    case 'migrate':
      return [
        ...on(source, setSlot, countKeys, 'cluster|getkeysinslot', ...(keys > 0 ? ['migrate'] : [])),
        ...on(target, setSlot, ...(keys > 0 ? ['select', 'restore-asking'] : [])),
        ...(step.kind === 'move-slots' && !replicatesSetSlot(target.info)
          ? optional(on(target, 'multi', 'exec'), 'transactions')
          : []),
      ];
    case 'atomic':
      return versionOf(target.info).brand === 'redis' && !replicatesSetSlot(target.info)
        ? [...on(source, 'cluster|migration'), ...on(target, 'cluster|migration')]
        : on(source, 'cluster|migrateslots', 'cluster|getslotmigrations');
    case 'import':
      return [...on(source, 'scan', 'migrate'), ...on(target, 'select', 'restore')];
    case 'sync': {
      const locks = step.kind === 'sync-keys' && step.until === 'cutover';
      return [
        ...on(
          source,
          'scan',
          'exists',
          'dump',
          versionOf(source?.info ?? target.info).major < 7 ? 'pttl' : 'pexpiretime',
          ...(locks ? ['config|get', 'config|set', 'client|pause', 'client|unpause'] : []),
        ),
        ...on(target, 'scan', 'exists', 'dump', 'restore', 'unlink'),
      ];
    }
    case 'restore':
      return on(target, 'restore');
    case 'replicate':
    case 'take-over':
    case 'promote':
      return [];
  }
}

export const rightsRule: Rule = {
  name: 'rights',
  holds: 'The user may run the commands of the plan.',
  code: 'auth',
  judge(facts) {
    const { denials, plan, flows } = facts;
    const needed = denials.filter(({ onlyFor }) => onlyFor === undefined);
    const alike = groupBy(needed, ({ node, why }) => `${node} ${why}`);
    const atomicHelps =
      needed.every(isOnlyOfMigrate) &&
      facts.copying !== undefined &&
      flows.every((flow) => flow.way !== 'migrate' || couldBeAtomic(flow, facts));
    const objections = [...alike.values()].map((some) => objectionTo(some, plan));
    // The alternative comes last, because it replaces all of the other remedies.
    const last = objections.findLast(({ outcome }) => outcome === 'refused');
    if (atomicHelps && last !== undefined) objections[objections.indexOf(last)] = orWithoutCopies(last);
    return [...objections, ...denials.flatMap(({ onlyFor }) => (onlyFor ? without(onlyFor, facts) : []))];
  },
};

function isOnlyOfMigrate({ command }: Denial): boolean {
  return command === 'migrate' || command === 'restore-asking';
}

function orWithoutCopies({ message, remedies = [] }: PreflightResult): PreflightResult {
  const way = 'To move the slots atomically instead, without copies of their keys, add --no-durable.';
  return refused(message, [...remedies, asAlternative(withFlag(way, '--no-durable'))]);
}

const effects: Readonly<Record<Purpose, string>> = {
  'atomic migration': 'the slots move with MIGRATE',
  copies: 'it keeps no copies of the moved keys, and a failure of their target can lose them',
  fallback: 'the move stops if the servers refuse the atomic migration',
  saving: 'a crash there would lose the moved keys until the next snapshot',
  transactions: 'slots change their owner one by one, which is slower',
};

/** Returns one result for all nodes. It is a refusal if the keys would be less safe than before. */
function without(purpose: Purpose, facts: Facts): PreflightResult[] {
  const own = facts.denials.filter(
    ({ onlyFor, why }) => onlyFor === purpose && why !== 'no reply' && why !== 'pattern',
  );
  if (own.length === 0) return [];
  const nodes = [...new Set(own.map(({ node }) => node))].sort();
  const names = namesOf([...new Set(own.map(({ command }) => command))]);
  const cause = own.every(({ why }) => why === 'not replayable')
    ? `rename-command has removed ${names}`
    : `trib may not run ${names}`;
  const text = (list: Text): Text => say`${cause} on ${list}, so ${effects[purpose]}.`;
  if (purpose !== 'copies' && purpose !== 'saving') return [noteAbout(nodes, text)];
  const missing = own.flatMap(missingRule);
  // With the rights for copies alone, such a target would still not save the keys.
  const cannotSave = ({ target }: Flow): boolean =>
    target.settings === undefined && !hasAppendOnlyFile(target.info) && !hasReplica(target, facts);
  if (purpose === 'copies' && missing.length > 0 && movesToCopy(facts).some(cannotSave))
    missing.push('+config|get', '+bgsave');
  const rules = [...new Set(missing)].join(' ');
  const [aim, flag] = purpose === 'copies' ? ['copies', '--no-durable'] : ['a snapshot', '--no-save'];
  const remedies = rules === '' ? [] : [`For ${aim}, add to the ACL rules of its user: ${rules}`];
  const isAtRisk =
    purpose === 'saving' ||
    movesToCopy(facts).some(
      ({ source, keys }) => source && keys > 0 && showsProtection(source, facts.topology),
    );
  if (!isAtRisk || isRepair(facts))
    return [rules === '' ? noteAbout(nodes, text) : note(text(nodes.join(', ')), remedies)];
  const accept = withFlag(`To move the slots without ${aim}, add ${flag}.`, flag);
  return [refused(text(nodes.join(', ')), [...remedies, rules === '' ? accept : asAlternative(accept)])];
}

function missingRule({ command, why }: Denial): string[] {
  if (why === 'key') return ['~*'];
  return why === 'command' ? [`+${command}`] : [];
}

function namesOf(commands: readonly string[]): string {
  return commands.map((command) => command.toUpperCase().replace('|', ' ')).join(', ');
}

function objectionTo(denials: readonly [Denial, ...Denial[]], { operation }: Plan): PreflightResult {
  const [{ node, why }] = denials;
  const commands = denials.map(({ command }) => command);
  const names = namesOf(commands);
  switch (why) {
    case 'command':
      return refused(
        say`The user may not run ${names} on ${mention(node)} (NOPERM).`,
        `Add to its ACL rules: ${commands.map((command) => `+${command}`).join(' ')}`,
      );
    case 'key':
      return refused(
        say`The user may not run ${names} on ${mention(node)} for all keys of the plan (NOPERM).`,
        'Add to its ACL rules: ~*',
      );
    case 'pattern':
      return warning(
        say`The user may run ${names} on ${mention(node)} only for some keys; any other key stops the operation.`,
      );
    case 'disabled':
      return refused(
        say`${mention(node)} has disabled or renamed ${names}, which the plan needs.`,
        operation === 'import' && commands.includes('migrate')
          ? 'Copy the keys with trib sync --once, which needs no MIGRATE.'
          : 'Remove that rename-command from its configuration.',
      );
    case 'not replayable':
      return refused(
        say`${mention(node)} has disabled or renamed ${names}, but would propagate ${names} for the keys that leave it. A server with that configuration cannot load such an append only file, and as a replica can keep the keys.`,
        'Remove that rename-command from the server and its replicas. If clients have used a new name, run BGREWRITEAOF before the restart. An ACL rule can deny the command instead.',
      );
    case 'no reply':
      return unknown(names, say`It is unknown whether ${mention(node)} allows ${names}: it did not reply.`);
  }
}
