/**
 * Finds out whether a master reports the sync's own RESTORE as the write of another client. A module causes that if it
 * opens each restored key, as RedisTimeSeries does once the server has had a series.
 */
import { ReplyError } from '../../client/command.ts';
import { Invalidations } from '../../client/invalidations.ts';
import type { ClientPool } from '../../client/pool.ts';
import { addedModules } from '../../protocol/modules/loaded.ts';
import { payloadOf } from '../../protocol/rdb/raw-object.ts';
import { askModuleHost } from '../../survey/search-indexes.ts';
import { closedSlots, type Shard } from '../../transfer/live/shard.ts';
import { probeKeyIn } from '../../transfer/readable/module-probe.ts';

const emptyString = { type: 0, body: Buffer.of(0) };
/** In case trib is killed before it deletes the key. */
const lifeMs = 10_000;

/** Writes and deletes a key of its own, but only on a master with modules. True if that is refused. Throws a TribError. */
export async function echoesRestore(pool: ClientPool, shard: Shard): Promise<boolean> {
  const { modules } = await askModuleHost(pool.at(shard), shard.id);
  const slots = closedSlots(shard);
  if (addedModules(modules).length === 0 || slots.length === 0) return false;
  const key = probeKeyIn(slots);
  const [writer, listener] = [pool.separate(shard), pool.separate(shard)];
  let isReported = false;
  let reports: Invalidations | ReplyError | undefined;
  try {
    reports = await Invalidations.open(writer, listener, {
      ...{ clock: pool.clock, timeoutMs: pool.options.replyTimeoutMs, prefixes: [key] },
      onChange: () => (isReported = true),
      onGap: () => {},
    });
    if (reports instanceof ReplyError) return true;
    const [reply] = await writer.pipeline([['RESTORE', key, lifeMs, payloadOf(emptyString)]]);
    if (reply instanceof ReplyError) return true;
    await reports.catchUp();
    await writer.callOrFail(['UNLINK', key]);
    return isReported;
  } finally {
    if (reports instanceof Invalidations) reports.close();
    for (const client of [writer, listener]) client.close();
  }
}
