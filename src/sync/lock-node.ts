/** Reads, sets and removes the lock of a cutover on one node, also in its configuration file. */

import { type Command, ConnectionLost, ifFailed } from '../client/command.ts';
import type { NodeClient, RequestOptions } from '../client/node-client.ts';
import { changesToRelease, isLocked, lockSettings } from '../cluster/settings/write-lock.ts';
import { type Context, uninterruptible } from '../context/context.ts';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { warning } from '../events/events.ts';
import { type Address, mention } from '../protocol/text/addresses.ts';
import { fieldsOf } from '../protocol/text/fields.ts';
import { type InfoFields, infoCalls, parseInfo } from '../protocol/text/info.ts';
import { hasTrait } from '../protocol/text/releases.ts';
import { versionOf } from '../protocol/text/server-replies.ts';
import { untilAppendOnlyFile } from '../routines/append-only-file.ts';
import { announceRewrites, tryRewrite } from '../routines/rewrite-config.ts';
import { configGets } from '../survey/ask-settings.ts';
import { mayAddPassword, wouldAddPassword } from './file-password.ts';

export const lockOptions = { timeoutMs: 1000 };
export const unpause = ['CLIENT', 'UNPAUSE'];

export interface NodeFailure {
  readonly node: Address;
  readonly reason: string;
  readonly error?: TribError;
}

/** Before Redis 7.0, scripts ignore min-replicas-to-write. Only a pause stops them. */
export function letsScriptsWrite(info: InfoFields): boolean {
  return versionOf(info).major < 7;
}

/** Throws a TribError. */
export async function settingsOf(client: NodeClient, options: RequestOptions): Promise<Map<string, string>> {
  const replies = await client.callAllOrFail(configGets(lockSettings), { ...options, repeatable: true });
  return fieldsOf(replies.flat());
}

export function configSets(changes: readonly [string, number][]): Command[] {
  return changes.map((change) => ['CONFIG', 'SET', ...change]);
}

/** Empty if the change succeeds. */
export async function failureOf(
  node: Address,
  change: () => Promise<unknown>,
  clock: Clock,
): Promise<NodeFailure[]> {
  const startMs = clock.monotonicMs();
  try {
    await change().catch((error: unknown) => {
      // The first command after a dropped connection can fail. A host that is down is not tried twice.
      const isDropped =
        error instanceof ConnectionLost && clock.monotonicMs() - startMs < lockOptions.timeoutMs;
      return isDropped ? change() : Promise.reject(error);
    });
    return [];
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
    return [{ node, reason: error.message, error }];
  }
}

/** Releases nodes, and afterwards rewrites their files, so that no write waits for a disk. */
export class Release {
  readonly #isPaused: boolean;
  readonly #released = new Map<NodeClient, { readonly file: string | undefined; readonly changes: string }>();

  /** `isPaused`: the pause of a cutover may still last. */
  constructor(isPaused: boolean) {
    this.#isPaused = isPaused;
  }

  /** The number of nodes that were locked. */
  get count(): number {
    return this.#released.size;
  }

  /** Throws a TribError. */
  async on(client: NodeClient, options: RequestOptions = lockOptions): Promise<void> {
    const settings = await settingsOf(client, options);
    const sections = ['server', 'commandstats'].map((section) => ['INFO', section]);
    const info = parseInfo((await client.callAllOrFail(sections, options)).join('\n'));
    const changes = changesToRelease(settings);
    if (isLocked(settings))
      this.#released.set(client, {
        file: mayHaveSavedLock(info) ? info.get('config_file') || undefined : undefined,
        changes: changes.map((change) => change.join(' ')).join(' and '),
      });
    await client.callAllOrFail(configSets(changes), options);
    // A cutover that was killed has left its pause too.
    const mayBePaused = this.#isPaused || isLocked(settings) || letsScriptsWrite(info);
    if (mayBePaused && hasTrait(versionOf(info), 'pauses-writes')) await client.callOrFail(unpause, options);
  }

  /** Warns of each file that may still have the lock. */
  async save(context: Context): Promise<void> {
    const stale = [...this.#released].filter(([, { file }]) => file !== undefined);
    await announceRewrites(
      stale.map(([client]) => client),
      context,
    );
    const saving = stale.map(async ([client, { file, changes }]) => {
      const reason = (await mayAddPassword(client, file ?? '').catch(ifFailed(true)))
        ? wouldAddPassword
        : await tryRewrite(client, () => untilAppendOnlyFile(client, uninterruptible(context)));
      const message = say`${mention(client.address)} may refuse writes again after a restart, because its configuration file could not be rewritten. If ${file ?? 'that file'} has a min-replicas-to-write of a million or more, set ${changes} there.`;
      if (reason !== undefined) context.emit(warning(say`${message} ${reason}`));
    });
    await Promise.all(saving);
  }
}

/**
 * False if the statistics show that this process was locked by a cutover, and has never rewritten its file. A process
 * that has read the lock from its file lacks the calls of the cutover. Before Redis 7.0, they do not tell subcommands apart.
 */
function mayHaveSavedLock(info: InfoFields): boolean {
  const calls = infoCalls(info);
  const hasRun = (command: string): boolean => (calls.get(command) ?? 0) > 0;
  const wasLockedHere = hasRun('config|set') && hasRun('client|unpause');
  return !wasLockedHere || hasRun('config|rewrite') || hasRun('config|resetstat');
}
