/** Merges the directives that are given for an existing cluster into those that it has saved. */

import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { shortList } from '../../core/short-list.ts';
import { say } from '../../core/text.ts';
import type { Directive, Directives } from '../../local/directives.ts';
import { lastValue, NOT_SAVED, savedDirectives } from '../../local/directives.ts';
import { isRunning } from '../../local/process.ts';
import type { LocalCluster } from '../../local/state.ts';
import { canonicalName } from '../../protocol/text/directives.ts';

/** Running nodes would keep their settings, and so would the configuration files of servers with Sentinels. */
export function takesDirectives({ kept, masterName, nodes }: LocalCluster): boolean {
  return kept !== undefined && masterName === undefined && !nodes.some(isRunning);
}

/** Returns the directives to start nodes with, secrets included. Throws a TribError ("usage"). */
export function mergeDirectives(dir: string, former: LocalCluster, given: Directives): Directives {
  const { directives: saved = [] } = former;
  const comparable = savedDirectives(given);
  const changed = comparable.filter(
    (directive) => !isDeepStrictEqual(valuesLike(directive, comparable), valuesLike(directive, saved)),
  );
  if (changed.length > 0 && !takesDirectives(former)) throw cannotChange(dir, former, changed);
  // Servers refuse lines for users beside an ACL file.
  const stays = (directive: Directive): boolean =>
    valuesLike(directive, comparable).length === 0 &&
    !(directive[0] === 'user' && lastValue(given, 'aclfile'));
  const merged = [...saved.filter(stays), ...given];
  const hiding = namesThatHideData(saved, merged);
  if (hiding.length > 0)
    throw new TribError(
      'usage',
      `With this change of ${shortList(hiding)}, the cluster in ${dir} would start without its data.`,
      { hint: 'Leave that change out, or choose another --dir for a new cluster.' },
    );
  const secret = merged.find(([, value]) => value === NOT_SAVED);
  if (secret === undefined) return merged;
  throw new TribError(
    'usage',
    `The cluster in ${dir} needs ${secret[0]}, which is secret and was not saved.`,
    {
      hint: 'Give all directives again that it was made with.',
    },
  );
}

export function evictionWarnings(before: Directives | undefined, after: Directives): string[] {
  const limitsOf = (all: Directives = []) => ({
    limit: lastValue(all, 'maxmemory') ?? '0',
    policy: lastValue(all, 'maxmemory-policy')?.toLowerCase() ?? 'noeviction',
  });
  const now = limitsOf(after);
  if (now.limit === '0' || now.policy === 'noeviction' || isDeepStrictEqual(limitsOf(before), now)) return [];
  return [`With maxmemory ${now.limit} and ${now.policy}, the nodes evict the kept keys that do not fit.`];
}

function valuesLike(directive: Directive, all: Directives): string[][] {
  const subject = subjectOf(directive);
  return all.filter((other) => subjectOf(other) === subject).map(([, ...values]) => values);
}

/** Some directives have a line for each user, module, command or class of clients. */
export function subjectOf([name, first]: Directive): string {
  switch (name) {
    case 'user':
      return `${name} ${first}`;
    case 'loadmodule':
      return `${name} ${basename(first)}`;
    case 'rename-command':
    case 'client-output-buffer-limit':
      return `${name} ${first.toLowerCase()}`;
    default:
      return canonicalName(name);
  }
}

/** The directives that choose the files to load, with their defaults. */
const dataFiles = { appendfilename: 'appendonly.aof', appenddirname: 'appendonlydir', 'preload-file': '' };

function namesThatHideData(before: Directives, after: Directives): string[] {
  const databases = (all: Directives): number => Number(lastValue(all, 'cluster-databases') ?? 1);
  const isOff = (all: Directives): boolean => lastValue(all, 'appendonly')?.toLowerCase() === 'no';
  return [
    ...Object.entries(dataFiles).flatMap(([name, usual]) =>
      (lastValue(before, name) ?? usual) === (lastValue(after, name) ?? usual) ? [] : name,
    ),
    ...(isOff(after) && !isOff(before) ? ['appendonly'] : []),
    ...(databases(after) < databases(before) ? ['cluster-databases'] : []),
  ];
}

function cannotChange(dir: string, { kept, masterName }: LocalCluster, changed: Directives): TribError {
  const names = shortList([...new Set(changed.map(([name]) => name))]);
  return new TribError('usage', `The directives differ from those of the cluster in ${dir}: ${names}.`, {
    hint:
      kept !== undefined && masterName === undefined
        ? say`It takes them when all its nodes start, so stop it first: ${advice`trib down --dir ${dir}`}`
        : 'Omit --set, --config and --compatibility to go on with that cluster, or choose another --dir for a new one. trib config set changes a setting until the next start.',
  });
}
