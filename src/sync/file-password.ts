/** Keeps a rewrite of its configuration file from adding the password of a source to that file. Only reads. */

import { readFile, stat } from 'node:fs/promises';
import type { NodeClient } from '../client/node-client.ts';
import { ifSystemError } from '../core/expected-errors.ts';
import { splitArgs } from '../protocol/resp/split-args.ts';
import { isSecretSetting } from '../protocol/text/directives.ts';
import { infoCalls } from '../protocol/text/info.ts';
import { configGets, settingsOf } from '../survey/ask-settings.ts';

const secretSettings = ['requirepass', 'masterauth', 'tls-key-file-pass', 'tls-client-key-file-pass'];
const maxFileBytes = 2 ** 20;

export const wouldAddPassword =
  'CONFIG REWRITE would write a password to the file that may not be in it yet.';

/**
 * True if CONFIG REWRITE may add a password to the file. No command shows whether a password came from the command
 * line. So the file is known to have it only if the server has run CONFIG REWRITE before, or if trib runs on the same
 * machine and finds it there.
 */
export async function mayAddPassword(client: NodeClient, file: string): Promise<boolean> {
  const replies = await client.pipeline(configGets(secretSettings), { repeatable: true });
  const passwords = [...(settingsOf(replies, 'latin1')?.values() ?? [])].filter(Boolean);
  if (passwords.length === 0) return false;
  if ((infoCalls(await client.info('commandstats')).get('config|rewrite') ?? 0) > 0) return false;
  const saved = await secretsIn(file).catch(ifSystemError<string[]>([]));
  return !passwords.every((password) => saved.includes(password));
}

/** The server has named the path, so on this machine it can be anything, such as a device that never ends. */
async function secretsIn(file: string): Promise<string[]> {
  const stats = await stat(file);
  if (!stats.isFile() || stats.size > maxFileBytes) return [];
  return (await readFile(file, 'latin1')).split('\n').flatMap((line) => {
    const [name = '', value = ''] = splitArgs(line) ?? [];
    return !name.startsWith('#') && isSecretSetting(name) ? value : [];
  });
}
