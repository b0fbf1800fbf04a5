/** Estimates the traffic of keys from two readings of the logs of large requests and replies, which Valkey has since 8.1. */

import type { NodeClient } from '../../../client/node-client.ts';
import { type ClusterNode, nameOfNode } from '../../../cluster/model/topology.ts';
import type { Context } from '../../../context/context.ts';
import { advice } from '../../../core/advice.ts';
import { poll } from '../../../core/poll.ts';
import { say } from '../../../core/text.ts';
import { note, warning } from '../../../events/events.ts';
import { mention } from '../../../protocol/text/addresses.ts';
import { isLoggedArgument, type LoggedCommand, parseCommandLog } from '../../../protocol/text/command-log.ts';
import { lacksPermission } from '../../../protocol/text/server-replies.ts';
import { type KeyPositions, keysOfCommand } from '../../../survey/command-keys.ts';
import { askEachNode, askKeyPositions, patiently } from '../../../survey/each-node.ts';
import type { Found } from './hotkeys.ts';

const logNames = ['LARGE-REQUEST', 'LARGE-REPLY'];
const maxEntries = 1000;

interface CommandLogReading {
  /** In the order of `logNames`. */
  readonly logs: readonly (readonly LoggedCommand[])[];
  readonly atMs: number;
}

/** Takes the first reading. The returned function takes the second. */
export async function watchLargeCommands(
  masters: readonly ClusterNode[],
  measureMs: number,
  { pool, clock, signal, emit }: Context,
): Promise<() => Promise<Found[]>> {
  const read = async (client: NodeClient, count: number): Promise<CommandLogReading> => {
    const replies = await client.callAllOrFail(
      logNames.map((name) => ['COMMANDLOG', 'GET', count, name]),
      patiently,
    );
    return { logs: replies.map(parseCommandLog), atMs: clock.monotonicMs() };
  };
  const begun = await askEachNode(
    pool,
    masters,
    async (client, master) => [master, await read(client, 1)] as const,
  );
  const first = new Map(begun.answers);
  const endMs = clock.monotonicMs() + measureMs;
  return async () => {
    const denied = begun.unavailable.find(({ reason }) => lacksPermission(reason));
    if (first.size === 0 && denied) emit(warning(`No keys are ranked by bytes. ${denied.reason}`));
    if (first.size === 0) return [];
    emit(
      note(
        say`CommandLogReading the logs of large requests and replies. They lack those below commandlog-request-larger-than and commandlog-reply-larger-than, 1 MB by default. To log smaller replies: ${advice`trib config set HOST:PORT commandlog-reply-larger-than 100000`}`,
      ),
    );
    // Logs that have been empty so far are not worth a wait.
    if ([...first.values()].some(({ logs }) => logs.flat().length > 0))
      await poll(() => signal.aborted, { clock, timeoutMs: endMs - clock.monotonicMs() });
    const positions = await askKeyPositions(pool, masters);
    if (positions.size === 0) emit(warning('The masters deny COMMAND, so few keys are ranked by bytes.'));
    const { answers, unavailable } = await askEachNode(pool, [...first.keys()], async (client, master) => {
      const rates = bytesBetween(
        first.get(master) as CommandLogReading,
        await read(client, maxEntries),
        positions,
      );
      return Array.from(rates, ([key, heat]) => ({
        db: 0,
        key,
        heat,
        isTraffic: true,
        master: nameOfNode(master),
      }));
    });
    for (const { node, reason } of [...begun.unavailable, ...unavailable])
      emit(warning(say`The keys of ${mention(node)} are not ranked by bytes. ${reason}`));
    return answers.flat();
  };
}

/** Bytes a second by key. The keys of one command share its bytes. Pure. */
export function bytesBetween(
  before: CommandLogReading,
  after: CommandLogReading,
  positions: KeyPositions,
): Map<string, number> {
  const seconds = Math.max(1, (after.atMs - before.atMs) / 1000);
  const rates = new Map<string, number>();
  for (const [index, log] of after.logs.entries()) {
    const lastId = before.logs[index]?.[0]?.id;
    const added = log.filter(({ id }) => id > (lastId ?? -1));
    // A busy log drops entries. Their IDs show how many, and those that are left are a sample.
    const count = lastId === undefined ? added.length : (added[0]?.id ?? lastId) - lastId;
    for (const { args, amount } of added) {
      const keys = keysOfCommand(args, positions).filter(isLoggedArgument);
      const rate = (amount * count) / added.length / keys.length / seconds;
      for (const key of keys) rates.set(key, (rates.get(key) ?? 0) + rate);
    }
  }
  return rates;
}
