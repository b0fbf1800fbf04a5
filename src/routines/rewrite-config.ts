/** The one routine that sends CONFIG REWRITE. Where it can reach the file, it undoes what the server does besides saving. */

import { chmodSync, chownSync, realpathSync } from 'node:fs';
import { asFailure, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Context } from '../context/context.ts';
import { unlessSystemError } from '../core/expected-errors.ts';
import { replaceFile } from '../core/replace-file.ts';
import { sentences } from '../core/text.ts';
import { note, type TribEvent, warning } from '../events/events.ts';
import { whyNoRewrite } from '../protocol/text/server-bugs.ts';
import { hasNoConfigFile } from '../protocol/text/server-replies.ts';
import { type ConfigFile, readConfigFile, valuesIn } from '../survey/config-file.ts';
import { askRewrite, type RewriteRisk, sideEffectsOf } from '../survey/rewrite-risk.ts';
import { passwordRule } from '../survey/setups.ts';

export function eventOfRisk({ outcome, message, remedy }: RewriteRisk): TribEvent {
  return { note, warning }[outcome](sentences(message, remedy ?? ''));
}

/** Says once for all servers what the rewrite may do to their files. */
export async function announceRewrites(clients: readonly NodeClient[], { emit }: Context): Promise<void> {
  const rewrites = await Promise.all(clients.map(askRewrite));
  const risks = rewrites.flatMap((rewrite) => rewrite?.risk ?? []);
  const risk = risks.find(({ outcome }) => outcome === 'warning') ?? risks[0];
  for (const one of [...(risk ? [risk] : []), ...sideEffectsOf(rewrites)]) emit(eventOfRisk(one));
}

/** Returns false if the server has no file. `prepare` runs first. Throws a TribError. */
export async function rewriteConfig(client: NodeClient, prepare?: () => Promise<void>): Promise<boolean> {
  const path = (await client.info('server')).get('config_file') ?? '';
  await prepare?.();
  const before = readConfigFile(path);
  try {
    return !((await client.callUnless(['CONFIG', 'REWRITE'], hasNoConfigFile)) instanceof ReplyError);
  } finally {
    if (before !== undefined) unlessSystemError(() => undoSideEffects(path, before));
  }
}

/** Like `rewriteConfig`, but returns the reason if the server has a file and does not write it. */
export async function tryRewrite(
  client: NodeClient,
  prepare?: () => Promise<void>,
): Promise<string | undefined> {
  try {
    const harm = whyNoRewrite(await client.info('server'));
    if (harm !== undefined) return `${harm}.`;
    await rewriteConfig(client, prepare);
    return undefined;
  } catch (error) {
    return asFailure(error).message;
  }
}

/** The server replaces its file by one that all may read, and adds a line for the default user. Throws system errors. */
function undoSideEffects(path: string, before: ConfigFile): void {
  const after = readConfigFile(path);
  const { mode, uid, gid, ino, mtimeMs } = before.stats;
  // An unchanged file only has the same path as that of a server on another machine.
  if (after === undefined || (after.stats.ino === ino && after.stats.mtimeMs === mtimeMs)) return;
  chmodSync(path, mode);
  const added = valuesIn(before, (name) => name === 'user').includes('default')
    ? undefined
    : plainDefaultIn(after);
  if (added !== undefined) {
    const text = after.lines.flatMap((line) => (line === added ? [] : line.text)).join('\n');
    replaceFile(realpathSync(path), Buffer.from(text, 'latin1'));
    chmodSync(path, mode);
  }
  // Only root may give a file away. Another user gets here only if it owns the file, like the server.
  unlessSystemError(() => chownSync(path, uid, gid));
}

/** The line of the default user, if it says no more than `requirepass` does. It would override a later change of that. */
function plainDefaultIn(file: ConfigFile): ConfigFile['lines'][number] | undefined {
  const password = valuesIn(file, (name) => name === 'requirepass').at(-1) ?? '';
  const implied = ['on', passwordRule(Buffer.from(password, 'latin1')), '~*', '+@all'];
  const usual = [...implied, '&*', 'sanitize-payload', 'alldbs'];
  return file.lines.find(
    ({ words: [name, user, ...rules] }) =>
      name === 'user' &&
      user === 'default' &&
      implied.every((rule) => rules.includes(rule)) &&
      rules.every((rule) => usual.includes(rule)),
  );
}
