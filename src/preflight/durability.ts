/** Names what trib does to keep moved keys through a failure of their target, and refuses --durable where it cannot hold. Pure. */

import { replicasOf } from '../cluster/model/topology.ts';
import { fsyncPolicyOf, keepsCopyOnDisk, skipsOwnFiles } from '../cluster/settings/persistence.ts';
import { say, type Text } from '../core/text.ts';
import type { Copying } from '../move/migrate/copy-budget.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { skipsSave } from '../plan/plan.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { mention } from '../protocol/text/addresses.ts';
import { hasAppendOnlyFile } from '../protocol/text/info.ts';
import type { Facts, Flow, Server } from './facts.ts';
import { couldBeAtomic, getsReplica, movesToCopy, protectedMoves } from './protection.ts';
import { note, noteAbout, type Rule, refused } from './rule.ts';

export const durabilityRule: Rule = {
  name: 'durability',
  reason: 'incompatible',
  judge(facts) {
    const moves = facts.flows.filter(({ step }) => step.kind === 'move-slots');
    const returns = facts.flows.filter(({ step }) => step.kind === 'roll-back');
    const handOvers = facts.flows.filter(
      ({ way, target }) => way === 'take-over' && !keepsCopyOnDisk(target.settings),
    );
    const imports = facts.flows.filter(({ step }) => step.kind === 'import-keys' && !step.copy);
    const targets = [...moves, ...returns, ...handOvers, ...imports].flatMap(({ target, keys }) =>
      keys > 0 && !hasAppendOnlyFile(target.info) ? target : [],
    );
    const durable = facts.plan.options.durable === true ? moves : [];
    const about = (some: readonly Server[], text: (names: Text) => Text): PreflightResult[] =>
      some.length === 0 ? [] : [noteAbout(namesOf(some), text)];
    return [
      ...describeEngine(moves, facts),
      ...about(
        skipsSave(facts.plan.options) ? [] : targets.filter(savesSnapshots),
        (names) => say`At the end, trib runs BGSAVE on ${names}.`,
      ).map((objection) => ({ ...objection, brief: 'Ends with BGSAVE.' })),
      ...about(
        durable.map(({ target }) => target).filter(needsRewrite),
        (names) => say`At the end, trib runs BGREWRITEAOF on ${names}.`,
      ),
      ...durable.flatMap((move) => whyNotDurable(move, facts)),
    ];
  },
};

/** Says how the keys move, and what protects them from a failure of their target. */
function describeEngine(moves: readonly Flow[], facts: Facts): PreflightResult[] {
  const { plan, copying } = facts;
  const ways = new Set(moves.flatMap(({ way, keys }) => (keys > 0 ? way : [])));
  if (ways.size === 0) return [];
  if (copying !== undefined)
    return [
      describeCopies(movesToCopy(facts), copying, facts),
      ...(mayBeFaster(facts) ? [note(faster)] : []),
    ];
  if (plan.options.engine === 'atomic' && protectedMoves(facts).length > 0)
    return [
      note(
        'The keys move by atomic migration, without copies: if a target fails before its replicas and files have them, all can be lost.',
      ),
    ];
  // If parts of an atomic plan need MIGRATE, the rules that decide so report those parts themselves.
  const how = ways.has('atomic') ? 'by atomic migration' : 'with MIGRATE';
  return [{ ...note(`The keys move ${how}.`), brief: `Moves keys ${how}.` }];
}

const faster =
  '--no-durable is faster, by atomic migration, but a target that fails can then lose the moved keys.';

function mayBeFaster(facts: Facts): boolean {
  return facts.plan.options.durable === undefined && facts.flows.some((flow) => couldBeAtomic(flow, facts));
}

function describeCopies(moves: readonly Flow[], { diskBytes }: Copying, { plan }: Facts): PreflightResult {
  if (diskBytes === undefined)
    return note(
      'The keys move with MIGRATE. The state folder is full or cannot be written, so trib keeps copies of the latest in memory, and these end with trib.',
    );
  const saves =
    !skipsSave(plan.options) &&
    moves.some(({ target }) => hasAppendOnlyFile(target.info) || savesSnapshots(target));
  const until = saves ? 'until the target has saved them' : 'until the move has ended';
  return {
    ...note(`The keys move with MIGRATE, and this machine keeps private copies ${until}.`),
    brief: 'Moves keys with MIGRATE, keeping copies here.',
  };
}

function namesOf(servers: readonly Server[]): string[] {
  return [...new Set(servers.map(({ name }) => name))];
}

export function savesSnapshots({ info, settings }: Server): boolean {
  return !hasAppendOnlyFile(info) && Boolean(settings?.get('save'));
}

/** Only a rewrite makes it sync its append only file. */
export function needsRewrite({ info, settings }: Server): boolean {
  return hasAppendOnlyFile(info) && fsyncPolicyOf(settings) === 'no';
}

/** When the slots move. */
export function hasReplica(master: Server, facts: Pick<Facts, 'plan' | 'topology' | 'flows'>): boolean {
  return (
    replicasOf(facts.topology, master.id).some(({ view }) => view !== undefined) || getsReplica(master, facts)
  );
}

function whyNotDurable({ step, target }: Flow, facts: Facts): PreflightResult[] {
  // The one failure has happened, and the copies must be put back.
  const hasFailed =
    operationTraits[facts.plan.operation].followsLosses ||
    (step.kind === 'move-slots' && step.formerIds !== undefined);
  if (hasFailed || hasReplica(target, facts)) return [];
  if (skipsOwnFiles(target.settings))
    return [
      refused(
        say`--durable cannot protect keys on ${mention(target.name)}, which has no running replica, and skips its own files because of preload-file.`,
        'Give it a replica, or leave out --durable.',
      ),
    ];
  if (hasAppendOnlyFile(target.info) || savesSnapshots(target)) return [];
  return [
    refused(
      say`--durable cannot protect keys on ${mention(target.name)}, which has neither a running replica nor persistence.`,
      'Give it a replica, an append only file or save points, or leave out --durable.',
    ),
  ];
}
