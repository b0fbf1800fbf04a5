/** Tells before the approval how long a plan will take if it has to give way to the clients of busy masters. */
import type { Context } from '../context/context.ts';
import { note, type TribEvent } from '../context/events.ts';
import { delay } from '../core/clock.ts';
import { minBy, sumOf } from '../core/collections.ts';
import { roughly } from '../core/duration.ts';
import { defaultMaxLoadPercent } from '../plan/plan.ts';
import { countMovedSlots } from '../plan/slots-of-plan.ts';
import { infoNumber } from '../protocol/text/info.ts';
import { Throttle } from '../throttle/throttle.ts';
import { type Facts, isWritten, type Server, serversOf } from './facts.ts';

/** Small keys that a master handles in a millisecond of its time, by `npm run bench -- share share-atomic share-copy`. */
const keysPerMs = { migrate: 60, import: 60, atomic: 400, other: 120 };
/** A shorter delay is not worth a note. */
const noticeableMs = 5000;
const measureMs = 100;
const fewestOpsPerSecond = 500;

export async function slowdownNotes({ plan, flows }: Facts, { pool, clock }: Context): Promise<TribEvent[]> {
  const maxLoad = (plan.options.maxLoadPercent ?? defaultMaxLoadPercent) / 100;
  const written = flows.filter(isWritten);
  const workMs = (server: Server): number =>
    sumOf(
      written.filter(({ source, target }) => source === server || target === server),
      ({ keys, way }) =>
        keys / keysPerMs[way === 'migrate' || way === 'import' || way === 'atomic' ? way : 'other'],
    );
  const isNoticeable = (server: Server, share: number): boolean =>
    workMs(server) * (1 / share - 1) >= noticeableMs;
  const suspects = serversOf(written).filter(
    (server) =>
      server.id !== '' &&
      isNoticeable(server, maxLoad) &&
      (infoNumber(server.info, 'instantaneous_ops_per_sec') ?? 0) >= fewestOpsPerSecond,
  );
  if (suspects.length === 0) return [];
  // That rate includes the commands of an earlier trib, so measure. The plan's own throttle starts later.
  const throttle = new Throttle(
    clock,
    () => maxLoad,
    () => plan.options.maxLoadPercent === undefined && countMovedSlots(plan) > 0,
  );
  const masters = suspects.map((server) => pool.at(server));
  await throttle.lookAt(masters);
  await delay(clock, measureMs);
  await throttle.lookAt(masters);
  const shareOn = (server: Server): number => throttle.shareOn([pool.at(server)]);
  const slowed = suspects.filter((server) => isNoticeable(server, shareOn(server)));
  const slowest = minBy(slowed, (server) => shareOn(server) / workMs(server));
  if (slowest === undefined) return [];
  const [percent, time] = [Math.round(shareOn(slowest) * 100), roughly(workMs(slowest) / shareOn(slowest))];
  return [
    note(
      `${slowest.name} is busy, so trib will take only ${percent}% of its time. Expect about ${time}, or more with large keys, distant nodes or an overloaded host. A higher --max-load is faster.`,
    ),
  ];
}
