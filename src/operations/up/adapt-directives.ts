/** Adapts directives that were written for one server to nodes that share a machine, and refuses those that would break them. */

import { basename, resolve } from 'node:path';
import { TribError } from '../../core/errors.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import type { Directive, Directives } from '../../local/directives.ts';
import { lastValue } from '../../local/directives.ts';
import type { Engine } from '../../local/engine.ts';
import { canonicalName } from '../../protocol/text/directives.ts';
import type { GivenDirective } from './directive-flags.ts';
import { subjectOf } from './kept-directives.ts';
import { isCurrentFolder, isOverruled, type Overruling } from './overruled.ts';
import { withDefaultPassword } from './users.ts';

interface Purpose extends Overruling {
  readonly engine: Engine;
}

interface Adapted {
  readonly directives: Directives;
  /** trib itself needs cluster-node-timeout, so it takes the place of its flag. */
  readonly nodeTimeoutMs: number | undefined;
  /** Names the directives of files that have given way. */
  readonly note: string | undefined;
  readonly warnings: readonly string[];
}

const remedies: readonly (readonly [RegExp, Text])[] = [
  [/^port$/, 'use --port'],
  [/^tls-port$/, 'use --tls with --port, and --plain-port for clients without TLS'],
  [/^cluster-port$|-announce-.*port$/, 'each node has its own, which follows from --port'],
  [/^bind$/, 'use --bind'],
  [/^(?:cluster|replica)-announce-ip$/, 'use --announce'],
  [/^replicaof$/, say`use --replicas`],
  [/^sentinel$/, 'use --sentinel'],
  [/^tls-(?:cluster|replication)$/, 'use --tls'],
  [/^tls-(?:cert|key|ca-cert)-file$/, 'use --tls with --cert, --key and --cacert'],
];

/** trib sets these itself: it watches the process that it has started, and reads in its log why it has ended. */
const leftOut =
  /^(?:requirepass|cluster-node-timeout|cluster-enabled|cluster-config-file|dir|daemonize|supervised|logfile)$/;
const notKept =
  'Snapshots and append only files are deleted when the cluster ends, also by a reboot. To keep the data, add --keep and --dir.';
const writtenFiles = /^(?:pidfile|unixsocket|dbfilename|appendfilename|appenddirname)$/;
const readFiles = /^(?:loadmodule|aclfile|tls-.*-(?:file|dir))$/;

/** The password in requirepass. */
export function passwordIn(given: readonly GivenDirective[]): string | undefined {
  return lastValue(directivesOf(given), 'requirepass') || undefined;
}

function directivesOf(given: readonly GivenDirective[]): Directives {
  return given.map(({ directive }) => directive);
}

/** Throws a TribError ("usage") that lists all refused directives. */
export function adaptDirectives(given: readonly GivenDirective[], purpose: Purpose): Adapted {
  const written = directivesOf(given);
  const inFiles = directivesOf(given.filter(({ isInFile }) => isInFile));
  const isSetLater = (directive: Directive): boolean =>
    given
      .slice(written.indexOf(directive))
      .some((later) => !later.isInFile && subjectOf(later.directive) === subjectOf(directive));
  const overruled = inFiles.filter(
    (directive) => isSetLater(directive) || isOverruled(directive, written, purpose),
  );
  const used = given.filter(({ directive }) => !overruled.includes(directive));
  const refusals = used.flatMap(({ directive, place }) => {
    const remedy = remedyFor(directive, purpose);
    return remedy === undefined ? [] : say`${place}: ${directive[0]} is refused; ${remedy}.`;
  });
  if (refusals.length > 0) throw new TribError('usage', joinText(refusals));
  if ((passwordIn(used) ?? purpose.password) !== purpose.password)
    throw new TribError('usage', 'requirepass differs from the given password. Give only one of them.');
  const all = used.map(({ directive, isInFile }) =>
    isInFile ? withDefaultPassword(directive, purpose.password) : directive,
  );
  if (purpose.keep && lastValue(all, 'appendonly')?.toLowerCase() === 'no')
    throw new TribError('usage', 'A cluster with --keep needs append only files. Remove "appendonly no".');
  const replaced = inFiles.filter((directive) => !all.includes(directive));
  const names = [...new Set([...replaced, ...inFiles.filter(isSharedFile)].map(([name]) => name))];
  return {
    directives: all.filter(([name]) => !leftOut.test(name)).map(forNodeFolder),
    nodeTimeoutMs: Number(lastValue(all, 'cluster-node-timeout')) || undefined,
    note:
      names.length === 0
        ? undefined
        : `The flags and defaults of trib up replace these directives: ${names.join(', ')}.`,
    warnings: all
      .filter((directive) => isSharedFile(directive) && !inFiles.includes(directive))
      .map(
        ([name, path]) =>
          `Nodes cannot share the ${name} ${path}, so each has ${basename(path)} in its own folder.`,
      )
      .concat(
        !purpose.keep && (lastValue(all, 'appendonly')?.toLowerCase() === 'yes' || lastValue(all, 'save'))
          ? notKept
          : [],
      ),
  };
}

function remedyFor([name, value, ...more]: Directive, { engine, sentinel }: Purpose): Text | undefined {
  const remedyIf = (isWrong: boolean, remedy: string) => (isWrong ? remedy : undefined);
  switch (name) {
    case 'dir':
      return remedyIf(!isCurrentFolder(value), 'use --dir');
    case 'cluster-enabled':
      return remedyIf(
        (value.toLowerCase() === 'yes') === Boolean(sentinel),
        'nodes form a cluster unless --sentinel is given',
      );
    case 'cluster-node-timeout':
      return remedyIf(!/^[1-9]\d{0,8}$/.test(value), 'give it in milliseconds, or use --node-timeout');
    case 'requirepass':
      return remedyIf(more.length > 0, 'put a password with spaces in quotes, and a comment on its own line');
    case 'loadmodule':
      return remedyIf(engine === 'bundled', 'modules need --engine redis-server or --engine valkey-server');
    case 'compatibility':
      return remedyIf(engine !== 'bundled', 'only bundled nodes have it, so omit it or --engine');
    default:
      return remedies.find(([names]) => names.test(canonicalName(name)))?.[1];
  }
}

function isSharedFile([name, path]: Directive): boolean {
  return writtenFiles.test(name) && basename(path) !== path;
}

/** Each node runs in a folder of its own. */
function forNodeFolder(directive: Directive): Directive {
  const [name, path, ...more] = directive;
  if (isSharedFile(directive)) return [name, basename(path), ...more];
  return readFiles.test(name) && path !== '' ? [name, resolve(path), ...more] : directive;
}
