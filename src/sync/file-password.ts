/** Keeps a rewrite of its configuration file from adding the password of a source to that file. Only reads. */

import type { NodeClient } from '../client/node-client.ts';
import { isSecretSetting } from '../protocol/text/directives.ts';
import { infoCalls } from '../protocol/text/info.ts';
import { configGets, settingsOf } from '../survey/ask-settings.ts';
import { readConfigFile, valuesIn } from '../survey/config-file.ts';

const secretSettings = ['requirepass', 'masterauth', 'tls-key-file-pass', 'tls-client-key-file-pass'];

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
  const saved = valuesIn(readConfigFile(file), isSecretSetting);
  return !passwords.every((password) => saved.includes(password));
}
