/** Decides whether the slots of a plan move by atomic migration or with MIGRATE. The steps follow this decision. */

import type { ClientPool } from '../client/pool.ts';
import { type ClusterNode, mastersOf, nodeById, type Topology } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { openSlotsOf } from '../cluster/slots/replica-slots.ts';
import type { Atomic } from '../context/context.ts';
import { advice, orWithFlag, withFlag } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { dialects } from '../move/atomic/dialects.ts';
import { needsMigrate, type Plan } from '../plan/plan.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { serverHas, versionFrom } from '../protocol/text/server-replies.ts';
import { migrationList } from '../protocol/text/slot-migrations.ts';
import type { Facts } from './facts.ts';
import { hasSource } from './facts.ts';
import { describeOtherDatabases, otherDatabaseNotes, otherDatabasesOf } from './other-databases.ts';
import { oversized } from './request-size.ts';
import type { Rule } from './rule.ts';
import { refused, withReason } from './rule.ts';

/**
 * The dialect that all masters support, if the plan may use it. Throws a TribError ("usage") if the operator requires
 * one and there is none.
 */
export async function chooseDialect(
  { options, steps }: Plan,
  topology: Topology,
  pool: ClientPool,
): Promise<Facts['dialect']> {
  const moves = stepsOf(steps, 'move-slots');
  if (moves.length === 0 || options.engine === 'migrate' || options.durable === true) return undefined;
  const masters = mastersOf(topology).filter(({ view }) => view !== undefined);
  const hasOpenSlots = masters.some(({ migrating, importing }) => migrating.length + importing.length > 0);
  if (options.engine === 'auto' && (needsMigrate(options) || hasOpenSlots)) return undefined;
  const offers = await Promise.all(masters.map((master) => dialectOf(master, pool)));
  const lacking = masters.find((_, index) => offers[index] === undefined || offers[index] !== offers[0]);
  if (lacking === undefined) return offers[0];
  if (options.engine === 'auto') return undefined;
  throw new TribError('usage', say`${mention(lacking)} does not support atomic slot migration.`, {
    hint: withFlag(
      'All masters must run Valkey 9.0 or newer, or all Redis 8.4 or newer. Otherwise use --engine migrate.',
      '--engine migrate',
    ),
  });
}

/** The version decides if the node denies COMMAND INFO. */
async function dialectOf(node: ClusterNode, pool: ClientPool): Promise<Facts['dialect']> {
  const { view } = node;
  if (view === undefined) return undefined;
  const version = versionFrom(view);
  if (!serverHas(view, 'migrates-without-fork') && migrationList(version) === undefined) return undefined;
  const question = ['COMMAND', 'INFO', ...dialects.map(({ command }) => command)];
  const [reply] = await pool.at(node).pipeline([question], { repeatable: true });
  if (Array.isArray(reply)) return dialects.find((_, index) => Array.isArray(reply[index]))?.brand;
  return serverHas(view, 'migrates-without-fork') ? 'valkey' : version.brand;
}

/** What the steps of a plan that has passed the preflight may use. */
export function atomicOf(facts: Facts): Atomic | undefined {
  const { plan, dialect, denials, flows, brokenPaths = [], largeSlots = [], leftovers } = facts;
  if (dialect === undefined) return undefined;
  const wouldStop =
    brokenPaths.some(({ onlyFor }) => onlyFor === 'fallback') ||
    denials.some(({ onlyFor, why }) => onlyFor === 'fallback' && why !== 'pattern' && why !== 'no reply') ||
    flows.flatMap(oversized).some(({ outcome }) => outcome === 'refused');
  return {
    dialect,
    mayFallBack: plan.options.engine === 'auto' && !wouldStop,
    slotsForMigrate: [
      ...largeSlots.flatMap(({ slot, obstacle }) => (obstacle === undefined ? slot : [])),
      ...(leftovers?.found ?? []).flatMap(({ slots = [] }) => slots),
    ],
  };
}

/**
 * Says before the first change what a move will not migrate atomically, and refuses that if it may not use
 * MIGRATE.
 */
export const atomicRule: Rule = {
  name: 'atomic',
  judge: ({ plan, flows, dialect, topology }) =>
    plan.options.engine !== 'atomic'
      ? otherDatabaseNotes({ dialect, flows })
      : flows.filter(hasSource).flatMap(({ step, source, target }): PreflightResult[] => {
          if (step.kind !== 'move-slots') return [];
          const ends = [source, target].flatMap(({ id }) => nodeById(topology, id) ?? []);
          if (new SlotSet(ends.flatMap(openSlotsOf)).within(step.slots).size > 0) {
            const remedy = orWithFlag(
              say`Finish these moves first with --engine migrate or ${advice`trib fix ${seedsOf(topology)}`}.`,
              '--engine migrate',
            );
            return [
              withReason(
                refused('Some of the slots are partly moved with MIGRATE.', remedy),
                'unfinished-run',
              ),
            ];
          }
          if (dialect !== 'valkey' || otherDatabasesOf(source).length === 0) return [];
          return [
            refused(describeOtherDatabases(source), withFlag('Use --engine migrate.', '--engine migrate')),
          ];
        }),
};
