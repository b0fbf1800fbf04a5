/** Compares the function libraries of a source with those of each master of a target, and makes them equal. */

import { createHash } from 'node:crypto';
import { NotNow, ReplyError, withoutArguments } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import { withFlag } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import { librariesOf } from '../survey/libraries.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import type { Ends } from './ends.ts';

/** The code of each library by name. */
export type Libraries = ReadonlyMap<string, string>;

export interface LibraryDifference {
  readonly name: string;
  readonly node: Peer;
  readonly kind: 'missing' | 'extra' | 'code';
  /** On that master. */
  readonly code: string | undefined;
}

/** For each shard. Throws a TribError. */
export function librariesOn({ shards, pool }: DataSet): Promise<Libraries[]> {
  return Promise.all(shards.map((shard) => librariesOf(pool.at(shard)))).catch((cause: unknown) => {
    if (!(cause instanceof TribError) || cause.code !== 'auth') throw cause;
    throw new TribError('auth', cause.text, {
      hint: withFlag('To leave functions out, add --no-functions.', '--no-functions'),
      cause,
    });
  });
}

export function merged(all: readonly Libraries[]): Libraries {
  return new Map(all.flatMap((libraries) => [...libraries]));
}

/** With a pattern, the target has other users too, so it may have further libraries. Throws a TribError. */
export async function compareLibraries(
  wanted: Libraries,
  { target, scope }: Omit<Ends, 'source'>,
): Promise<LibraryDifference[]> {
  const { shards } = target;
  const all = await librariesOn(target);
  return shards.flatMap((node, index) => {
    const present = all[index] as Libraries;
    const names = new Set([...(scope.hasPatterns ? [] : present.keys()), ...wanted.keys()]);
    return [...names]
      .filter((name) => wanted.get(name) !== present.get(name))
      .map((name): LibraryDifference => {
        const code = present.get(name);
        if (!wanted.has(name)) return { name, node, kind: 'extra', code };
        return { name, node, kind: code === undefined ? 'missing' : 'code', code };
      });
  });
}

export function digestsOf(all: readonly Libraries[]): string[] {
  return all.flatMap((libraries) => [...libraries.values()].map(digestOf));
}

function digestOf(code: string): string {
  return createHash('sha256').update(code, 'latin1').digest('hex').slice(0, 16);
}

/** The names of the libraries that would be replaced or deleted, and whose digests are not among the `own`. */
export function foreignLibraries(
  differences: readonly LibraryDifference[],
  own: ReadonlySet<string>,
): string[] {
  const foreign = differences.filter(({ code }) => code !== undefined && !own.has(digestOf(code)));
  return [...new Set(foreign.map(({ name }) => name))];
}

/** Throws a TribError ("unsafe") if there are any. */
export function refuseLibraries(names: readonly string[]): void {
  if (names.length === 0) return;
  throw new TribError(
    'unsafe',
    `The target has function libraries that the sync would replace or delete: ${names.join(', ')}.`,
    {
      hint: withFlag(
        'To keep them, add --no-functions. To give them up, add --replace-target.',
        '--no-functions',
        '--replace-target',
      ),
    },
  );
}

/**
 * Adds the libraries of the source to `own` before it calls `beforeWrite`. Returns a sentence for each library that it
 * cannot copy. Throws a TribError.
 */
export async function copyLibraries(ends: Ends, own: Set<string>, beforeWrite: () => void): Promise<Text[]> {
  const all = await librariesOn(ends.source);
  const wanted = merged(all);
  const problems = new Map<string, Text>();
  for (const [name, code] of all.flatMap((libraries) => [...libraries]))
    if (code !== wanted.get(name))
      problems.set(name, `The function library ${name} differs between the masters of the source.`);
  const differences = await compareLibraries(wanted, ends);
  for (const digest of digestsOf(all)) own.add(digest);
  refuseLibraries(foreignLibraries(differences, own));
  beforeWrite();
  // A function may have moved to another library, and two libraries cannot have one name at the same time.
  const commands = [
    ...differences
      .filter(({ kind }) => kind !== 'missing')
      .map((each) => [each, 'DELETE', each.name] as const),
    ...differences
      .filter(({ kind }) => kind !== 'extra')
      .map((each) => [each, 'LOAD', 'REPLACE', Buffer.from(wanted.get(each.name) ?? '', 'latin1')] as const),
  ];
  for (const [{ name, node }, ...args] of commands) {
    const [reply] = await ends.target.pool.at(node).pipeline([['FUNCTION', ...args]]);
    if (!(reply instanceof ReplyError)) continue;
    const reason = withoutArguments(reply);
    const message = say`${mention(node.address)} refused the function library ${name}: ${reason}`;
    if (reply.isPassing) throw new NotNow(message);
    problems.set(name, message);
  }
  return [...problems.values()];
}
