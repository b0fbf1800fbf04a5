/** Keeps a rewrite of its configuration file from adding the password of a source to that file. Only reads. */

import { readFile } from 'node:fs/promises';
import type { NodeClient } from '../client/node-client.ts';
import { ifSystemError } from '../core/expected-errors.ts';
import { infoCalls } from '../protocol/text/info.ts';
import { askSettings } from '../survey/ask-settings.ts';

export const wouldAddPassword =
  'CONFIG REWRITE would write a password to the file that may not be in it yet.';

/**
 * No command shows whether a password came from the command line. The file has it if the server has rewritten that
 * before, or if trib runs on its machine and finds it there.
 */
export async function mayAddPassword(client: NodeClient, file: string): Promise<boolean> {
  const passwords = [...((await askSettings(client, ['requirepass', 'masterauth']))?.values() ?? [])].filter(
    Boolean,
  );
  if (passwords.length === 0 || infoCalls(await client.info('commandstats')).has('config|rewrite'))
    return false;
  const text = await readFile(file, 'utf8').catch(ifSystemError(''));
  return !passwords.every((password) => text.includes(password));
}
