/** Saves the state of a local cluster from `trib up` to `trib down`, as one file that is replaced atomically. */

import { createHash } from 'node:crypto';
import { accessSync, constants, existsSync, lstatSync, mkdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import * as v from 'valibot';
import { messageOf, TribError } from '../core/errors.ts';
import { unlessSystemError } from '../core/expected-errors.ts';
import { folderOfTrib } from '../core/home-folders.ts';
import { limits } from '../core/limits.ts';
import { readLimitedSync } from '../core/read-limited.ts';
import { replaceFile } from '../core/replace-file.ts';
import { integer, tryParseJson } from '../core/schema.ts';
import type { Address } from '../protocol/text/addresses.ts';
import type { Directives } from './directives.ts';
import type { Engine } from './engine.ts';
import type { Listening } from './listening.ts';
import { LOOPBACK } from './listening.ts';
import type { PasswordNote } from './password.ts';
import type { NodeProcess } from './process.ts';
import type { TlsChoice } from './tls.ts';

export interface LocalNode extends NodeProcess {
  /** Default: 127.0.0.1. */
  readonly host?: string | undefined;
  readonly port: number;
  /** Present if `port` is for TLS, and the node also accepts clients without it. */
  readonly plainPort?: number | undefined;
  /** Relative to the folder of the cluster. */
  readonly dir: string;
  /** Present for a Sentinel. */
  readonly sentinel?: true | undefined;
}

interface Settings {
  readonly nodeTimeoutMs: number;
  readonly replicas?: number;
}

export interface LocalCluster extends Listening {
  readonly version: 1;
  readonly engine: Engine;
  /** The server's name on the PATH, or its path, unless that is redis-server. */
  readonly program?: string | undefined;
  readonly startedAtMs: number;
  /** True if `trib up` created the folder; `trib down` then removes it. */
  readonly ownsDir: boolean;
  readonly nodes: readonly LocalNode[];
  /** Present for a master with replicas and Sentinels: its name among the Sentinels. */
  readonly masterName?: string | undefined;
  /** Present if the data is kept by `trib down`: the settings to restart the nodes with. */
  readonly kept?: Settings | undefined;
  /** The same settings, if the data is in memory only. Earlier versions did not save them. */
  readonly inMemory?: Settings | undefined;
  /** Present until the cluster was ready for the first time: the folders of the nodes that are started next. */
  readonly starting?: readonly string[] | undefined;
  /** Present if the cluster has a password, which itself is not stored. */
  readonly password?: PasswordNote | undefined;
  /** Present if the cluster uses TLS. */
  readonly tls?: TlsChoice | undefined;
  /** Those of the user, without their secrets. */
  readonly directives?: Directives | undefined;
}

/** Selects the fields of a running node that are saved. */
export function savedNode({ pid, startId, host, port, plainPort, dir, sentinel }: LocalNode): LocalNode {
  return { pid, startId, host, port, plainPort, dir, sentinel };
}

export function addressOf({ host = LOOPBACK, port }: Pick<LocalNode, 'host' | 'port'>): Address {
  return { host, port };
}

export function sentinelsIn(nodes: readonly LocalNode[]): LocalNode[] {
  return nodes.filter(({ sentinel }) => sentinel === true);
}

export function serversIn(nodes: readonly LocalNode[]): LocalNode[] {
  return nodes.filter(({ sentinel }) => sentinel !== true);
}

/** The engine as --engine names it. */
export function engineName({ engine, program }: Pick<LocalCluster, 'engine' | 'program'>): string {
  return program ?? engine;
}

const STATE_FILE = 'cluster.json';

/**
 * TRIB_DIR, or else one folder per user. That is not among the temporary files, which systems delete after some days, unless an
 * earlier version has started a cluster there, or the user has no other place.
 */
export function defaultDir(): string {
  const given = process.env['TRIB_DIR'];
  if (given) return resolve(given);
  const temporary = join(tmpdir(), `trib-${process.getuid?.() ?? process.env['USERNAME'] ?? 'user'}`);
  const ofUser = folderOfTrib('XDG_STATE_HOME');
  if (ofUser === undefined || existsSync(join(temporary, STATE_FILE)) || !mayCreate(ofUser)) return temporary;
  // Machines can share a home folder, and jobs on one machine keep their clusters apart by TMPDIR.
  const machine = unlessSystemError(() => readFileSync('/etc/machine-id', 'latin1')) ?? '';
  return resolve(
    ofUser,
    `local-${createHash('sha256')
      .update(machine + temporary)
      .digest('hex')
      .slice(0, 8)}`,
  );
}

function mayCreate(path: string): boolean {
  if (!existsSync(path)) return dirname(path) !== path && mayCreate(dirname(path));
  return unlessSystemError(() => accessSync(path, constants.W_OK) ?? true) === true;
}

/** Creates the folder if it is missing, and returns true if it did. Throws if the folder belongs to another user. */
export function ensureDir(dir: string): boolean {
  try {
    const made = mkdirSync(dir, { recursive: true, mode: 0o700 }) !== undefined;
    refuseForeignDir(dir);
    return made;
  } catch (error) {
    if (error instanceof TribError) throw error;
    throw new TribError('failed', `The folder ${dir} cannot be used: ${messageOf(error)}.`, {
      hint: 'Choose another folder with --dir.',
    });
  }
}

/** Throws a TribError ("unsafe") if the folder belongs to another user. */
export function refuseForeignDir(dir: string): void {
  if (process.getuid === undefined || lstatSync(dir).uid === process.getuid()) return;
  throw new TribError('unsafe', `${dir} belongs to another user.`, {
    hint: 'Choose your own folder with --dir.',
  });
}

export function writeState(dir: string, cluster: LocalCluster): void {
  replaceFile(join(dir, STATE_FILE), `${JSON.stringify(cluster, undefined, 2)}\n`);
}

/** Returns the cluster of a folder, or undefined if there is none. Throws a TribError if the file is damaged. */
export function readState(dir: string): LocalCluster | undefined {
  let text: string;
  try {
    text = readLimitedSync(join(dir, STATE_FILE), limits.manifest).toString();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new TribError('failed', `${join(dir, STATE_FILE)} cannot be read: ${messageOf(error)}.`);
  }
  const cluster = parseState(text);
  if (cluster === undefined) {
    throw new TribError('failed', `${join(dir, STATE_FILE)} was not written by trib up, or is damaged.`, {
      hint: 'Stop the nodes by hand, then remove the folder.',
    });
  }
  return cluster;
}

function parseState(text: string): LocalCluster | undefined {
  // Only a plain name: `trib down` removes this folder and must never remove anything else.
  const folder = v.pipe(v.string(), v.digits());
  const settings = v.looseObject({ nodeTimeoutMs: integer(), replicas: v.exactOptional(integer()) });
  const node = v.looseObject({
    pid: integer(2),
    startId: v.string(),
    host: v.optional(v.string()),
    port: integer(),
    plainPort: v.optional(integer()),
    dir: folder,
    sentinel: v.optional(v.literal(true)),
  });
  const tlsFiles = v.object({ cacert: v.string(), cert: v.string(), key: v.string() });
  const cluster = v.looseObject({
    version: v.literal(1),
    engine: v.picklist(['bundled', 'redis-server']),
    startedAtMs: v.fallback(v.number(), 0),
    ownsDir: v.boolean(),
    masterName: v.optional(v.string()),
    program: v.optional(v.string()),
    kept: v.optional(settings),
    inMemory: v.optional(settings),
    starting: v.optional(v.array(folder)),
    password: v.optional(v.object({ user: v.optional(v.string()), proof: v.optional(v.string()) })),
    tls: v.optional(v.union([v.literal('made'), tlsFiles])),
    bind: v.optional(v.array(v.string())),
    announce: v.optional(v.string()),
    nameIp: v.optional(v.string()),
    directives: v.optional(v.array(v.tupleWithRest([v.string(), v.string()], v.string()))),
    nodes: v.array(node),
  });
  return tryParseJson(text, cluster);
}

/** Files in the cluster's folder that `trib down` removes, besides the folders of the nodes. */
export const stateFiles: readonly string[] = [STATE_FILE, `${STATE_FILE}.part`];
