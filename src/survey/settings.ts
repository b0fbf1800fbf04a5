/**
 * Queries the settings that should be the same on all nodes, and those that decide whether a node accepts writes,
 * starts an election or reaches its peers.
 * Passwords are replaced by numbers, which suffice to compare them.
 */

import type { Command, Reply } from '../client/command.ts';
import { networkSettings } from '../cluster/addresses/endpoints.ts';
import { fileSettings } from '../cluster/checks/data-files.ts';
import { comparedSettings, secretSettings } from '../cluster/checks/drift.ts';
import { failoverSettings } from '../cluster/checks/eligibility.ts';
import { writeSettings } from '../cluster/checks/refused-writes.ts';
import { parseUsers, type Users } from '../cluster/settings/acl-users.ts';
import { preloadFile } from '../cluster/settings/persistence.ts';
import { canonicalName, canonicalValue, isSecretSetting } from '../protocol/text/directives.ts';
import { configGets, settingsOf } from './ask-settings.ts';
import { passwordRule } from './setups.ts';

const plainNames: readonly string[] = [
  ...comparedSettings,
  ...writeSettings,
  ...failoverSettings,
  ...networkSettings,
  ...fileSettings,
  'maxclients',
  'protected-mode',
  preloadFile,
];
/** The hashes of all passwords seen; the index is the number. */
const secrets: string[] = [];

const names = [...plainNames, ...secretSettings];
/** A server disconnects a client that has not logged in and sends more than ten words, instead of replying NOAUTH. */
const namesAtOnce = 8;

export const settingsQuestions: readonly Command[] = configGets(names);
/** The same for Redis 7.0 and newer. */
export const fewerSettingsQuestions: readonly Command[] = names.flatMap((_, at) =>
  at % namesAtOnce === 0 ? [['CONFIG', 'GET', ...names.slice(at, at + namesAtOnce)]] : [],
);

/** Like `settingsOf`. A password can be any bytes, which only latin1 keeps apart. */
export function maskedSettingsOf(replies: readonly Reply[]): ReadonlyMap<string, string> | undefined {
  const settings = settingsOf(replies, 'latin1');
  for (const [name, value] of settings ?? [])
    settings?.set(
      name,
      isSecret(name) ? maskedSecret(value) : canonicalValue(name, Buffer.from(value, 'latin1').toString()),
    );
  return settings;
}

function isSecret(name: string): boolean {
  return isSecretSetting(name) || canonicalName(name) === 'masteruser';
}

/** An empty value stays "": no password is set. Any other equals the masked ACL rule for the same password. */
function maskedSecret(secret: string): string {
  return secret === '' ? '' : masked(passwordRule(Buffer.from(secret, 'latin1')));
}

function masked(hash: string): string {
  const known = secrets.indexOf(hash);
  return `#secret-${known < 0 ? secrets.push(hash) - 1 : known}`;
}

export const usersQuestion: Command = ['ACL', 'LIST'];

/** Undefined if ACL LIST is denied. Hashes of passwords are replaced by numbers too. */
export function usersOf(reply: Reply | undefined): Users | undefined {
  if (!Array.isArray(reply)) return undefined;
  return parseUsers(reply.map((line) => String(line).replace(/#[0-9a-f]{64}/g, masked)));
}
