/** Ends the evidence of moved slots: finds out whether a failure has cost keys, and has the targets save the others. */

import { ConnectionLost, ifFailed } from '../../client/command.ts';
import { slotsTowards } from '../../cluster/broken-moves.ts';
import { nodeById, type Topology } from '../../cluster/topology.ts';
import { warning } from '../../context/events.ts';
import { advice } from '../../core/advice.ts';
import { allEnded } from '../../core/all-ended.ts';
import { groupBy } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { nameOfRef } from '../../plan/plan.ts';
import { masterNow } from '../../plan/shards.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';
import type { MoveContext } from '../context.ts';
import { EndChanged } from '../ends.ts';
import type { Entry } from '../journal/evidence.ts';
import type { Leg } from '../journal/records.ts';
import { auditSlots, isSameMaster } from '../verdict/audit.ts';
import { auditRestarts } from '../verdict/restarts.ts';
import { describeGone } from '../verdict/words.ts';
import { NotSaved, saveTarget } from './save-target.ts';

/** A target can fail while it saves. Then its successor is examined, and saves. */
const maxRounds = 3;
const answering = { timeoutMs: 1000 };

/** `erasesFiles`: the plan is about to empty a node, whose files may be the last copy. Throws a TribError. */
export async function secureMoves(context: MoveContext, erasesFiles: boolean): Promise<void> {
  const { evidence } = context;
  for (let round = 1; evidence.unsettled().size > 0; round++) {
    try {
      await auditMoves(context);
      const own = [...evidence.unsettled()].filter(([leg]) => evidence.isOwn(leg));
      // Each save takes memory and the disk of its host.
      const saveInTurn = async (ofHost: typeof own): Promise<void> => {
        for (const legs of groupBy(ofHost, ([leg]) => leg.target.id).values())
          await settle(legs, erasesFiles, context);
      };
      await allEnded(Array.from(groupBy(own, ([leg]) => leg.target.address.host).values(), saveInTurn));
      break;
    } catch (error) {
      if (!(error instanceof ConnectionLost) || round === maxRounds) throw error;
    }
  }
  await auditRestarts(context);
  if (erasesFiles && evidence.damage.some(({ is }) => is !== 'doubt'))
    throw new TribError(
      'failed',
      'No node was removed, because its files may have keys that are missing now.',
    );
}

/** Compares all unsettled slots with their evidence. Throws a TribError. */
export async function auditMoves(context: MoveContext): Promise<void> {
  const { evidence, failovers, pool } = context;
  const legs = [...evidence.unsettled()];
  const intact = await Promise.all(legs.map(([leg]) => evidence.isOwn(leg) && isIntact(leg, context)));
  for (const [leg, entries] of legs.filter((_, index) => !intact[index])) {
    const shards = [
      { master: leg.source, replicas: leg.sourceReplicas },
      { master: leg.target, replicas: leg.targetReplicas },
    ];
    const topology = await failovers.surveyFor(
      { kind: 'move-slots', source: leg.source, target: leg.target, slots: [] },
      context,
    );
    const [giver, target] = [
      masterNow(leg.source, topology, shards),
      masterNow(leg.target, topology, shards),
    ];
    // A source without slots follows the target.
    const source = giver.id === target.id ? leg.source : giver;
    const masters = { step: { source, target }, source: pool.at(source), target: pool.at(target) };
    if (nodeById(topology, target.id)?.view === undefined) withoutTarget(leg, entries, topology, context);
    else
      await auditSlots(
        masters,
        entries.map(({ slot }) => slot),
        context,
      );
  }
}

async function isIntact(leg: Leg, { pool }: MoveContext): Promise<boolean> {
  const [source, target] = await Promise.all(
    [leg.source, leg.target].map((node) =>
      pool.at(node).info('default', answering).catch(ifFailed(undefined)),
    ),
  );
  return (source?.get('run_id') ?? leg.source.runId) === leg.source.runId && isSameMaster(leg, target);
}

/** The evidence waits for a target that is down, until a repair has given it up. */
function withoutTarget(
  leg: Leg,
  entries: readonly Entry[],
  topology: Topology,
  { evidence }: MoveContext,
): void {
  const node = nodeById(topology, leg.target.id);
  if (node === undefined || node.slotCount + slotsTowards(topology, node).length === 0) {
    const sent = entries.filter(({ fromOffset }) => fromOffset !== undefined);
    if (sent.length > 0) evidence.addDamage(describeGone(leg, sent));
    evidence.settle(entries);
  } else if (evidence.isOwn(leg))
    throw new TribError(
      'failed',
      `${nameOfRef(leg.target)} no longer answers, so the keys that it received cannot be counted.`,
      {
        hint: `Start it again. Then this counts them: ${advice`trib resume ${nameOfRef(leg.source)}`}`,
      },
    );
}

/** For the legs of one target. */
async function settle(
  legs: readonly [Leg, Entry[]][],
  erasesFiles: boolean,
  context: MoveContext,
): Promise<void> {
  const { evidence, pool, guards } = context;
  const [leg] = legs[0] as [Leg, Entry[]];
  const target = pool.at(leg.target);
  const entries = legs.flatMap(([, some]) => some);
  try {
    const hasKeys = entries.some(({ fromOffset, toOffset }) => (fromOffset ?? toOffset) !== undefined);
    const isSaved = legs.every(([one]) => evidence.saved.has(one));
    if (hasKeys && !isSaved && !(await saveTarget(target, context)))
      context.emit(
        warning(
          `${nameOfRef(leg.target)} has not saved the moved keys yet, and would lose them in a restart.`,
        ),
      );
  } catch (error) {
    if (!(error instanceof NotSaved) || (erasesFiles && !error.isRefused)) throw error;
    context.emit(warning(`${error.message} ${error.hint}`));
  }
  // Keys may have been put back.
  if (leg.engine === 'durable' || context.signal.aborted) await guards.of(target).settle(context);
  const [own, info] = await Promise.all([fetchOwnNode(target), target.info()]);
  if (!legs.every(([one]) => isSameMaster(one, info)))
    throw new EndChanged(`${nameOfRef(leg.target)} has failed over or restarted.`);
  const open = new Set(own?.importing.map(({ slot }) => slot));
  evidence.settle(entries.filter(({ slot }) => !open.has(slot)));
}
