/** Reads the slow logs of all nodes. Changes nothing. */
import type { NodeClient } from '../../client/node-client.ts';
import { nameOfNode } from '../../cluster/model/topology.ts';
import type { SeededOptions } from '../../context/options.ts';
import { withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, leftOut, type TribEvent, warning } from '../../events/events.ts';
import { parseCommandLog } from '../../protocol/text/command-log.ts';
import { infoNumber } from '../../protocol/text/info.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { askEachNode, askKeyPositions, patiently, surveyMembers } from '../../survey/each-node.ts';
import { type Entry, gapsIn, type Reach, SlowCommands } from './merge.ts';

export interface SlowlogOptions extends SeededOptions {
  /** Only the entries of the last so many milliseconds. */
  readonly sinceMs?: number | undefined;
  /** Also report arguments, except of commands that can have a password. */
  readonly values?: boolean | undefined;
}

/** A longer reply would be a slow command itself. */
const maxEntries = 10_000;
const settingNames = ['slowlog-log-slower-than', 'slowlog-max-len'];

/** Yields "slowlog-read", and ends with a "finished" event; `ok` if every node was read. Throws a TribError. */
export function slowlog(options: SlowlogOptions): AsyncGenerator<TribEvent, void> {
  return withContext(
    options,
    async function* ({ pool, elapsedMs, options: { seeds, sinceMs, values = false } }) {
      const { nodes } = await surveyMembers(pool, seeds);
      const positions = await askKeyPositions(pool, nodes);
      const commands = new SlowCommands(positions, values);
      const sinceSeconds = sinceMs === undefined ? undefined : sinceMs / 1000;
      const { answers, unavailable } = await askEachNode(pool, nodes, async (client, node) => {
        const { entries, ...reach } = await readLog(client);
        for (const entry of entries)
          if (entry.agoSeconds <= (sinceSeconds ?? entry.agoSeconds)) commands.add(nameOfNode(node), entry);
        return { ...reach, node: nameOfNode(node) };
      });
      yield { type: 'slowlog-read', ...commands.report, unavailable };
      yield* gapsIn(answers, sinceSeconds).map(warning);
      if (positions.size === 0 && answers.length > 0)
        yield warning('The nodes deny COMMAND, so trib cannot tell keys from values, and shows few keys.');
      yield* leftOut(unavailable);
      yield finishedWithoutMoves('slowlog', unavailable.length === 0, elapsedMs());
    },
  );
}

async function readLog(client: NodeClient): Promise<Omit<Reach, 'node'> & { readonly entries: Entry[] }> {
  const log = await client.callOrFail(['SLOWLOG', 'GET', maxEntries], patiently);
  const [info, settings] = await Promise.all([
    client.info('server', patiently),
    askSettings(client, settingNames),
  ]);
  const ofServer = infoNumber(info, 'server_time_usec');
  // Redis 6.0 does not tell its time there.
  const nowSeconds = Math.floor(ofServer === undefined ? await askTime(client) : ofServer / 1e6);
  const entries = parseCommandLog(log).map((entry) => ({
    ...entry,
    agoSeconds: Math.max(0, nowSeconds - entry.unixSeconds),
  }));
  const [threshold, maxLength] = settingNames.map((name) => Number(settings?.get(name)));
  const oldest = entries.at(-1);
  // Entries are numbered from 0.
  const isFull =
    oldest !== undefined && oldest.id > 0 && !(entries.length < Math.min(maxLength ?? 0, maxEntries));
  return {
    entries,
    isOff: settings && ((threshold ?? 0) < 0 || maxLength === 0),
    fullForSeconds: isFull ? oldest.agoSeconds : undefined,
    uptimeSeconds: infoNumber(info, 'uptime_in_seconds') ?? Number.POSITIVE_INFINITY,
  };
}

async function askTime(client: NodeClient): Promise<number> {
  const reply = await client.callOrFail(['TIME'], patiently);
  return Number(String(Array.isArray(reply) ? reply[0] : 0));
}
