/** Finds out from the statistics of a data set whether clients have written to it between two runs of a sync. */
import { ifFailed } from '../../client/command.ts';
import { formatRanges } from '../../protocol/slots/slot-set.ts';
import { parseInfo } from '../../protocol/text/info.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import type { Shard } from '../../transfer/live/shard.ts';

export interface WriteCount {
  /** A restart resets the count, and replication and atomic migration add to it, so these give a master a new name. */
  readonly master: string;
  readonly calls: number;
}

const ofResharding = ['migrate', 'restore-asking', 'trimslots'];
const options = { timeoutMs: 1000 };

/** Leaves out masters that do not tell. */
export async function countWrites({ shards, pool }: DataSet): Promise<WriteCount[]> {
  const countOn = async (shard: Shard): Promise<WriteCount[]> => {
    const { info, position, slots } = shard;
    const client = pool.at(shard);
    const stats = [...parseInfo(String(await client.call(['INFO', 'commandstats'], options)))]
      .map(([field, text]) => ({ name: field.replace('cmdstat_', ''), text }))
      .filter(({ name }) => !ofResharding.includes(name));
    const rows = await client.call(['COMMAND', 'INFO', 'ping', ...stats.map(({ name }) => name)], options);
    let calls = 0;
    for (const [index, { text }] of stats.entries()) {
      const row = Array.isArray(rows) ? rows[index + 1] : undefined;
      const field = (name: string): number => Number(new RegExp(`\\b${name}=(\\d+)`).exec(text)?.[1] ?? 0);
      if (Array.isArray(row) && /\bwrite\b/.test(String(row[2])))
        calls += field('calls') - field('failed_calls');
    }
    return [{ master: `${info.get('run_id')} ${position.id} ${formatRanges(slots)}`, calls }];
  };
  return (await Promise.all(shards.map((shard) => countOn(shard).catch(ifFailed([]))))).flat();
}

export async function wasWrittenSince(earlier: readonly WriteCount[], data: DataSet): Promise<boolean> {
  const counts = earlier.length === 0 ? [] : await countWrites(data);
  return counts.some(({ master, calls }) =>
    earlier.some((count) => count.master === master && count.calls < calls),
  );
}
