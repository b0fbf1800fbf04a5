/** Objects to moves that can crash their source or lose writes because of a bug of its release. Pure. */

import { mastersOf } from '../cluster/model/topology.ts';
import { openSlotsOf } from '../cluster/slots/replica-slots.ts';
import { orWithFlag } from '../core/advice.ts';
import { say } from '../core/text.ts';
import { unavoidable } from '../core/unavoidable.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { slotsOfPlan } from '../plan/slots-of-plan.ts';
import { mention } from '../protocol/text/addresses.ts';
import { commandStats } from '../protocol/text/info.ts';
import { crashesAtExpiry, serverHasBug } from '../protocol/text/server-bugs.ts';
import { brandedVersion } from '../protocol/text/server-replies.ts';
import type { Bug } from '../protocol/text/traits.ts';
import type { Facts, Flow } from './facts.ts';
import { migrateOr, note, type Rule, refusedUnless, warning } from './rule.ts';

export const serverBugsRule: Rule = {
  name: 'server-bugs',
  reason: 'data-at-risk',
  judge(facts) {
    const objections = facts.flows.flatMap((flow) => [
      ...judgeConsumers(flow, facts),
      ...judgeExpiry(flow),
      ...judgeMsetex(flow, facts),
    ]);
    return objections.length === 0 ? undefined : objections;
  },
};

/** True if a read of a key can crash the source while its slot is open. */
export function mayCrashAtExpiry({ step, way, source, keys }: Flow): boolean {
  return (
    step.kind === 'move-slots' &&
    way === 'migrate' &&
    keys > 0 &&
    source !== undefined &&
    crashesAtExpiry(source.info)
  );
}

function judgeConsumers({ way, source, keys }: Flow, { options }: Facts): PreflightResult[] {
  if (source?.hasFatalConsumers !== true || way !== 'migrate' || keys === 0) return [];
  const message = say`Clients of ${mention(source.name)} read streams with XREADGROUP. ${brandedVersion(source.info)} crashes if a stream moves while such a client is blocked on it.`;
  const remedy = orWithFlag(
    'Upgrade to the latest patch release, or stop the consumers during the move. If they never block, or their streams do not move, add --allow-data-loss.',
    '--allow-data-loss',
  );
  return [refusedUnless(options.allowDataLoss, message, remedy)];
}

function judgeExpiry(flow: Flow): PreflightResult[] {
  const { source } = flow;
  if (source === undefined || !mayCrashAtExpiry(flow)) return [];
  const message = unavoidable(
    'expiry-crash',
    say`${mention(source.name)} runs ${brandedVersion(source.info)}, which can crash if a client reads an expired key while its slot moves.`,
  );
  return [warning(message, 'Upgrade to the latest patch release first.')];
}

/** True if an atomic migration would drop the writes that clients make with MSETEX while it runs. */
export function dropsMsetex(flow: Flow): boolean {
  return hasMsetexBug(flow, 'drops-migrating-msetex');
}

function hasMsetexBug({ step, source }: Flow, bug: Bug): boolean {
  if (step.kind !== 'move-slots' || source === undefined) return false;
  return serverHasBug(source.info, bug) && (commandStats(source.info).get('msetex')?.calls ?? 0) > 0;
}

function judgeMsetex(flow: Flow, facts: Facts): PreflightResult[] {
  const { source, way } = flow;
  if (source === undefined) return [];
  const { plan, options, copying } = facts;
  const start = say`Clients of ${mention(source.name)} write with MSETEX, and a bug of ${brandedVersion(source.info)}`;
  if (hasMsetexBug(flow, 'never-redirects-msetex')) {
    const message = say`${start} keeps it from redirecting that command. After a move they write to the former owner, where nobody can read the keys.`;
    const remedy = orWithFlag(
      'Have the clients use SET or MSET instead, and then run CONFIG RESETSTAT there. To proceed anyway, add --allow-data-loss.',
      '--allow-data-loss',
    );
    return [refusedUnless(options.allowDataLoss === true || closesOpenSlots(facts), message, remedy)];
  }
  if (!dropsMsetex(flow)) return [];
  const risk = say`${start} drops these writes during an atomic migration.`;
  if (way === 'atomic') return [refusedUnless(options.allowDataLoss, risk, migrateOr('--allow-data-loss'))];
  return plan.options.engine === 'migrate' || copying !== undefined
    ? []
    : [note(say`${risk} The slots move with MIGRATE.`)];
}

/** True if the plan finishes a move that has begun. Refusing it would leave slots open, and protect nothing. */
function closesOpenSlots({ plan, topology }: Facts): boolean {
  if (operationTraits[plan.operation].finishesOtherPlans) return true;
  const slots = slotsOfPlan(plan);
  return mastersOf(topology)
    .flatMap(openSlotsOf)
    .some((slot) => slots.has(slot));
}
