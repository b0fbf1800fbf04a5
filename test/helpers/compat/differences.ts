/**
 * Finds a command that redis-server and the bundled node answer differently, and reduces the list of commands that
 * shows it. Also compares the data after the last command, including that of a replica.
 */

import { until } from '../servers/servers.ts';
import type { Standalone } from '../servers/standalone.ts';
import { Replies } from './alike.ts';
import type { Trial } from './trials.ts';

export interface Difference {
  /** The name of the command with different replies. */
  readonly kind: string;
  readonly text: string;
}

/** `kind` if the replies are equal but the data differ. */
const DATA = 'data';

/** Returns the first difference on empty databases. Compares the data after the last command. */
async function firstDifference(
  trial: Trial,
  commands: readonly string[][],
): Promise<[number, string, string] | undefined> {
  const { opening, closing, replica } = trial;
  const all = [...commands, ...closing];
  const { redis, node } = await trial.run([...opening, ...all]);
  const replies = new Replies();
  for (const [at, words] of all.entries()) {
    const [expected = '', found = ''] = [redis, node].map((each) => each[at + opening.length]);
    if (!replies.alike(words, expected, found)) return [at, expected, found];
  }
  if (replica === undefined) return undefined;
  const offsetOf = (server: Standalone): Promise<string> => server.info('master_repl_offset');
  await until(async () => (await replica.info('master_link_status')) === 'up', 'the link of the replica');
  await until(async () => (await offsetOf(replica)) === (await offsetOf(trial.node)), 'the replica');
  const ofReplica = `+${await replica.client.text('DEBUG', 'DIGEST')}\r\n`;
  const ofNode = node.at(-1) ?? '';
  return ofReplica === ofNode ? undefined : [all.length, `of its replica: ${ofReplica}`, ofNode];
}

/** Returns a difference with a reduced list of commands, or undefined if there is none. */
export async function differenceIn(
  trial: Trial,
  commands: readonly string[][],
): Promise<Difference | undefined> {
  const first = await firstDifference(trial, commands);
  if (first === undefined) return undefined;
  let [at, expected, found] = first;
  // The data may have diverged long before the last command.
  let shortest = commands.slice(0, at + 1);
  const kind = shortest[at]?.[0] ?? DATA;
  for (let size = Math.ceil(shortest.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let from = 0; from < shortest.length;) {
      const fewer = [...shortest.slice(0, from), ...shortest.slice(from + size)];
      const still = await firstDifference(trial, fewer);
      if (still === undefined || (fewer[still[0]]?.[0] ?? DATA) !== kind) from += size;
      else {
        [at, expected, found] = still;
        shortest = fewer.slice(0, at + 1);
      }
    }
  }
  const script = shortest.map((words) => `  ${JSON.stringify(words)}`).join('\n');
  return {
    kind,
    text: `${kind}\n${script}\n  redis-server: ${JSON.stringify(expected)}\n  bundled node: ${JSON.stringify(found)}`,
  };
}
