/**
 * Adds the section Keyspace to replies of INFO that lack it, as those of some hosted services do. Its readers
 * would take such a server for empty. A section without lines is that of an empty server, and needs no
 * further request.
 */

import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { type DatabaseKeys, keyspaceSection, parseInfo } from '../protocol/text/info.ts';
import { hasNoSuchDatabase, isSentinelInfo, isUnknownCommand } from '../protocol/text/server-replies.ts';
import { type Command, type Reply, ReplyError, refusal } from './command.ts';
import type { Connection } from './connection.ts';

const sectionsWithKeyspace: readonly unknown[] = ['keyspace', 'default', 'all', 'everything'];

/** The numbers of databases to try, until one is missing. Most clusters have one, and other servers 16. */
const databaseCounts = [2, 17, 257, 16_385];

/** The indexes of the replies that should have the section, and do not. A Sentinel has no keys. */
export function lackingKeyspace(commands: readonly Command[], replies: readonly Reply[]): number[] {
  const lacking: number[] = [];
  for (let at = 0; at < commands.length; at++) {
    const [command, reply] = [commands[at], replies[at]];
    if (command?.[0] !== 'INFO' || !Buffer.isBuffer(reply)) continue;
    const isAsked = command.length === 1 || command.some((word) => sectionsWithKeyspace.includes(word));
    if (isAsked && !/^(?:# Keyspace|db\d+:|QUEUED$)/im.test(reply.latin1Slice())) lacking.push(at);
  }
  return lacking.length > 0 && isSentinelInfo(parseInfo(replies.join('\n'))) ? [] : lacking;
}

/**
 * Counts the keys of each database with DBSIZE, and returns to the `selected` one in the same write. Returns
 * the section, or a refusal that will pass. Throws a TribError if the keys cannot be counted.
 */
export async function askKeyspace(
  connection: Connection,
  selected: number,
  timeoutMs: number,
): Promise<string | ReplyError> {
  const { address } = connection;
  for (const count of databaseCounts) {
    const others = Array.from({ length: count }, (_, database) => database).filter((one) => one !== selected);
    const visits = others.flatMap((database): Command[] => [['SELECT', database], ['DBSIZE']]);
    const replies = await connection.send([['DBSIZE'], ...visits, ['SELECT', selected]], timeoutMs);
    const selections = others.map((_, index) => replies[1 + 2 * index]);
    // No later request may reach another database.
    if (replies.at(-1) instanceof ReplyError && !selections.every((one) => one instanceof ReplyError))
      connection.close();
    const passing = replies.find((one): one is ReplyError => one instanceof ReplyError && one.isPassing);
    if (passing !== undefined) return passing;
    const found = [keysOf(address, selected, replies[0])];
    for (const [index, database] of others.entries()) {
      const selection = selections[index];
      if (!(selection instanceof ReplyError)) found.push(keysOf(address, database, replies[2 + 2 * index]));
      else if (hasNoSuchDatabase(selection.message) || isUnknownCommand(selection.message))
        return keyspaceSection(found);
      else throw uncounted(address, refusal(address, ['SELECT'], selection));
    }
  }
  throw uncounted(address);
}

function keysOf(address: Address, database: number, reply: Reply | undefined): DatabaseKeys {
  if (typeof reply === 'number') return { database, keys: reply };
  throw uncounted(address, reply instanceof ReplyError ? refusal(address, ['DBSIZE'], reply) : undefined);
}

function uncounted(address: Address, refused?: TribError): TribError {
  const node = formatAddress(address);
  const message = say`Cannot tell whether ${mention(node)} has keys: its INFO has no section Keyspace.`;
  return new TribError(refused?.code ?? 'failed', refused ? say`${message} ${refused.text}` : message, {
    reason: refused?.reason,
    node,
    hint: 'On such a server, trib needs DBSIZE and SELECT.',
  });
}
