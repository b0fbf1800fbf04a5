/** Tells the operator whether the applications of a single server will work on a cluster. */

import { isTemporary } from '../client/command.ts';
import { effectOfLimit, memoryOf } from '../cluster/settings/memory.ts';
import type { Context } from '../context/context.ts';
import { byteCount } from '../core/byte-count.ts';
import { counted } from '../core/counted.ts';
import { formatDuration } from '../core/duration.ts';
import { poll } from '../core/poll.ts';
import { say, type Text } from '../core/text.ts';
import { note, warning } from '../events/events.ts';
import type { SourceUsage } from '../plan/reports.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoNumber } from '../protocol/text/info.ts';
import { usedKeyPositionsOn } from '../survey/each-node.ts';
import { hasBacklog } from '../transfer/live/shard.ts';
import type { Ends } from './ends.ts';
import { Feeds } from './feeds.ts';
import { type SavedUsage, TRANSACTION, Usage } from './usage.ts';

type Emit = Context['emit'];

export const defaultWatchMs = 3000;
const maxListed = 5;

/** Undefined for a cluster, whose applications keep its rules already, and for a target without them. */
function usageOf({ source, target, scope }: Ends, saved?: SavedUsage): Usage | undefined {
  if (target.pool.options.standalone) return undefined;
  return source.layout.lines.length > 0 ? undefined : new Usage(scope, source.databases, saved);
}

/** For a sync: warns at the first finding. */
export function followUsage(ends: Ends, saved: SavedUsage | undefined, emit: Emit): Usage | undefined {
  const usage = usageOf(ends, saved);
  if (usage !== undefined) usage.onFirst = (finding) => warnOfUsage(finding, 'Just now', emit);
  return usage;
}

/** For a dry run: reads the stream for a while, and says what it saw. Throws a TribError. */
export async function watchUsage(
  ends: Ends,
  watchMs: number,
  { clock, emit, signal }: Context,
): Promise<void> {
  const usage = usageOf(ends);
  if (usage === undefined || watchMs <= 0) return;
  const cost = await costOfBacklog(ends);
  if (cost !== undefined)
    return emit(
      warning(
        say`trib did not watch the writes of the source, so it is unknown whether your applications will work on a cluster. ${cost} The sync itself needs that backlog, and checks the writes.`,
      ),
    );
  const feeds = new Feeds(ends.source, [], {
    onWrite: (write, effect) => usage.add(write, effect),
    onGap: () => usage.skip(),
    askPositions: usedKeyPositionsOn,
  });
  const time = formatDuration(watchMs);
  try {
    await feeds.catchUp();
    emit(note(`Watching the writes of the source for ${time}.`));
    if (await poll(() => signal.aborted, { clock, timeoutMs: watchMs })) return;
    await feeds.catchUp();
  } catch (error) {
    if (!isTemporary(error)) throw error;
    const message = say`trib could not watch the writes of the source. ${error.text}`;
    return emit(warning(message));
  } finally {
    feeds.close();
  }
  emit({ type: 'usage-seen', ...usage.report });
  warnOfUsage(usage.report, `Within ${time}`, emit);
  const remark = remarkOn(usage);
  if (remark !== undefined) emit(note(remark));
}

/**
 * Undefined if the source has a backlog, or room for one. A server keeps a new one for an hour
 * (repl-backlog-ttl).
 */
async function costOfBacklog({ source }: Ends): Promise<Text | undefined> {
  for (const shard of source.shards.filter(({ info }) => !hasBacklog(info))) {
    const memory = memoryOf(await source.pool.at(shard).info('memory'));
    const bytes = infoNumber(shard.info, 'repl_backlog_size') ?? 0;
    if (memory.usedBytes + bytes > memory.limitBytes)
      return say`That needs a replication backlog of ${byteCount(bytes)}, which would take ${mention(shard.address)} past its maxmemory, where it would ${effectOfLimit(memory)}.`;
  }
  return undefined;
}

function remarkOn({ unplaced, report: { writes, crossSlot, databases } }: Usage): string | undefined {
  if (unplaced > 0)
    return `trib could not check ${counted(unplaced, 'write')}, since the source did not say to which database they went.`;
  if (writes === 0)
    return 'There was no write to these keys, so it is unknown whether your applications will work on a cluster.';
  if (crossSlot.length + databases.length > 0) return undefined;
  return `trib saw ${counted(writes, 'write')}, and none that a cluster would refuse. It cannot see reads, such as MGET.`;
}

/** Says nothing without findings. `when` starts a sentence. */
export function warnOfUsage({ crossSlot, databases }: SourceUsage, when: string, emit: Emit): void {
  const warn = (message: string): void => emit(warning(message));
  const commands = crossSlot.map(({ command, count, keys }) => {
    const what =
      command === TRANSACTION
        ? counted(count, 'transaction or script', 'transactions or scripts')
        : counted(count, `${command} command`);
    return `${what} (such as ${keys.join(' with ')})`;
  });
  if (commands.length > 0)
    warn(
      `${when}, applications used keys of several slots together, which a cluster refuses with CROSSSLOT: ${listed(commands)}. Before you switch, give such keys the same hash tag, as in {user1}:cart, or use them one by one.`,
    );
  const uses = databases.map(
    ({ database, count, key }) => `${counted(count, 'write')} to database ${database} (such as ${key})`,
  );
  if (uses.length > 0)
    warn(
      `${when}, applications used other databases than 0: ${listed(uses)}. On a cluster that needs Valkey 9 with cluster-databases, and a client that supports it.`,
    );
}

function listed(items: readonly string[]): string {
  const more = items.length - maxListed;
  return [...items.slice(0, maxListed), ...(more > 0 ? [`and ${more} more`] : [])].join(', ');
}
