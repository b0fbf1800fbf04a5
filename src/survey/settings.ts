/**
 * Queries the settings that should be the same on all nodes, and those that decide whether a node accepts writes or
 * starts an election.
 * Passwords are replaced by numbers, which suffice to compare them.
 */

import { type Command, type Reply, ReplyError } from '../client/command.ts';
import { parseUsers, type Users } from '../cluster/acl-users.ts';
import { comparedSettings, secretSettings } from '../cluster/drift.ts';
import { failoverSettings } from '../cluster/eligibility.ts';
import { writeSettings } from '../cluster/refused-writes.ts';

const names = [...comparedSettings, ...writeSettings, ...failoverSettings, ...secretSettings];
/** All passwords seen; the index is the number. */
const secrets: Buffer[] = [];

/** One command per setting: servers before 7.0 accept only one name at a time. */
export const settingsQuestions: readonly Command[] = names.map((name) => ['CONFIG', 'GET', name]);

/** Settings by name, without those that the server lacks; undefined if CONFIG is denied. */
export function settingsOf(replies: readonly Reply[]): ReadonlyMap<string, string> | undefined {
  if (replies.every((reply) => reply instanceof ReplyError)) return undefined;
  const settings = new Map<string, string>();
  for (const [index, name] of names.entries()) {
    const reply = replies[index];
    const value = Array.isArray(reply) ? reply[1] : undefined;
    if (!Buffer.isBuffer(value)) continue;
    const secret = secretSettings.some((other) => other === name);
    settings.set(name, secret ? numberOf(value) : value.toString());
  }
  return settings;
}

/** An empty value stays "": no password is set. */
function numberOf(secret: Buffer): string {
  if (secret.length === 0) return '';
  const known = secrets.findIndex((other) => other.equals(secret));
  return `secret ${known < 0 ? secrets.push(secret) - 1 : known}`;
}

export const usersQuestion: Command = ['ACL', 'LIST'];

/** Undefined if ACL LIST is denied. Hashes of passwords are replaced by numbers too. */
export function usersOf(reply: Reply | undefined): Users | undefined {
  if (!Array.isArray(reply)) return undefined;
  const masked = (hash: string): string => `#${numberOf(Buffer.from(hash)).replace(' ', '-')}`;
  return parseUsers(reply.map((line) => String(line).replace(/#[0-9a-f]{64}/g, masked)));
}
