/** Plans the promotion of a replica that Sentinels watch, and runs the plan. */

import { type Context, withOptions } from '../../context/context.ts';
import { say } from '../../core/text.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { note, type TribEvent, warning } from '../../events/events.ts';
import { type NodeRef, plainPlan } from '../../plan/plan.ts';
import type { SentinelFailover } from '../../plan/steps/sentinel-failover.ts';
import { type Address, mention, parseAddress } from '../../protocol/text/addresses.ts';
import { contendersAmong, endangeredReplicas, keysOf } from '../../sentinel/copies.ts';
import { findMasterNamed, findReplica } from '../../sentinel/find.ts';
import { nameOf, namesOf, type Server, type WatchedMaster } from '../../sentinel/group.ts';
import { candidatesFor, judgeAge, prioritiesFor, refuseHandover } from '../../sentinel/promotion.ts';
import { atAddress } from '../../survey/named-node.ts';
import { surveyGroup } from '../../survey/sentinels.ts';

export interface GroupFailover {
  /** Address of the replica to promote. Undefined: the Sentinels choose. */
  readonly replica?: string | undefined;
  /** Name of the master. Undefined: the only one. */
  readonly master?: string | undefined;
  /** Promote without the master. Writes that the replica has not received are lost. */
  readonly force: boolean;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" and others later. */
export async function* failoverGroup(
  { replica: word, master: name, force }: GroupFailover,
  seeds: readonly Address[],
  context: Context,
): AsyncGenerator<TribEvent, void> {
  const group = await surveyGroup(context.pool, seeds);
  yield { type: 'group-surveyed', group };
  const watched = findMasterNamed(group, name);
  const chosen = word === undefined ? undefined : await replicaNamed(context, watched, word);
  const candidates = candidatesFor(group, watched, chosen, force);
  const contenders = contendersAmong(candidates, chosen);
  const { master } = watched;
  if (!force) refuseHandover(group, watched, contenders);
  const risk = force
    ? judgeAge(group, watched, contenders, context.options.allowDataLoss === true)
    : undefined;
  if (risk !== undefined) yield warning(risk);
  const step: SentinelFailover = {
    kind: 'sentinel-failover',
    sentinels: seeds.map(({ host, port }) => ({ host, port })),
    name: watched.name,
    master: master.address,
    masterId: master.view?.runId,
    contenders: contenders.map(refOf),
    isChosen: chosen !== undefined,
    reordered: chosen === undefined ? [] : [...prioritiesFor(chosen, candidates).keys()].map(refOf),
    force,
    kept: endangeredReplicas(watched)
      .filter((replica) => contenders.includes(replica))
      .map((replica) => ({
        id: replica.id,
        replicationId: replica.view?.replicationId ?? '',
        keyCount: keysOf(replica),
      })),
  };
  const { host, port } = group.seed;
  const seed = { host, port };
  const plan = plainPlan('failover', seed, [step]);
  // Run IDs end with their processes, and the Sentinels finish a failover themselves: there is nothing to resume.
  const finished = yield* runPlan(plan, { seed, nodes: [] }, withOptions(context, { savePlan: undefined }));
  if (finished.outcome === 'planned') {
    const which = say`${contenders.length > 1 ? 'one of ' : ''}${namesOf(contenders)}`;
    yield note(say`The Sentinels would promote ${which} in place of ${mention(master)}.`);
  }
  yield finished;
}

function refOf({ id, address }: Server): NodeRef {
  return { id, address, busPort: 0 };
}

async function replicaNamed({ pool }: Context, watched: WatchedMaster, word: string): Promise<Server> {
  const [server, ...others] = await atAddress(
    pool,
    [watched.master, ...watched.replicas],
    parseAddress(word),
  );
  return findReplica(watched, server === undefined || others.length > 0 ? word : nameOf(server));
}
