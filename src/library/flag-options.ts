/**
 * Turns the options that are named like flags into those of the operations. A value of a wrong type is passed on as it is,
 * so that options.ts refuses it.
 */

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { parseDuration } from '../core/duration.ts';
import { TribError } from '../core/errors.ts';
import { replaceFile } from '../core/replace-file.ts';
import { waitsOf } from '../operations/create/run.ts';
import { wayOf } from '../operations/failover/way.ts';
import { weightsIn } from '../operations/rebalance/weights.ts';
import { waitDefaults } from '../operations/wait/run.ts';
import { type MoveSettings, moveOptionsFrom } from '../plan/move-settings.ts';
import { defaultMoveOptions, type Plan } from '../plan/plan.ts';
import { serialisePlan } from '../plan/plan-file.ts';
import { parseRanges } from '../plan/slot-ranges.ts';
import { type Address, formatAddress, parseEndpoints } from '../protocol/text/addresses.ts';
import { isRecord } from './options.ts';

type Given = Readonly<Record<string, unknown>>;
/** Returns the options that it adds or replaces. Undefined ones are left as they were given. */
export type Translation = (given: Given) => Given | Promise<Given>;

const isAddress = (value: unknown): value is Address =>
  isRecord(value) && typeof value['host'] === 'string' && value['port'] !== undefined;

/** Plans keep their addresses, so nothing else of a node of `trib/testing` may be passed on. */
function addressesOf(value: unknown): unknown {
  if (value === undefined || value === null) return undefined;
  return [value]
    .flat()
    .flatMap((one: unknown) => (typeof one === 'string' ? parseEndpoints([one]) : [one]))
    .map((one) => (isAddress(one) ? { host: one.host, port: one.port } : one));
}

function addressOf(value: unknown): unknown {
  const all = addressesOf(value);
  return Array.isArray(all) && all.length === 1 && !Array.isArray(value) ? all[0] : value;
}

function nameOf(value: unknown): unknown {
  if (isAddress(value)) return formatAddress(value);
  return typeof value === 'number' && value > 0 ? String(value) : value;
}

function namesOf(value: unknown): unknown {
  if (value === undefined || value === null) return undefined;
  const names = [value].flat().map(nameOf);
  return names.flatMap((name) => (typeof name === 'string' ? (name.match(/[^,\s]+/g) ?? []) : [name]));
}

function msOf(given: Given, name: string, bareUnit: 'ms' | 's'): number | undefined {
  const value = given[name] ?? undefined;
  if (value === undefined) return undefined;
  const ms =
    typeof value === 'number' || typeof value === 'string'
      ? parseDuration(String(value), bareUnit)
      : undefined;
  if (ms !== undefined) return Math.round(ms);
  const unit = bareUnit === 's' ? 'seconds' : 'milliseconds';
  throw new TribError(
    'usage',
    `"${name}" in the options must be a number of ${unit}, or a duration such as "5s".`,
  );
}

const common: Translation = (given) => {
  const { plan, savePlan, client } = given;
  const connectTimeoutMs = msOf(given, 'connectTimeout', 's');
  const save = async (made: Plan): Promise<string> => {
    replaceFile(plan as string, serialisePlan(made));
    return plan as string;
  };
  return {
    joinTimeoutMs: msOf(given, 'joinTimeout', 'ms'),
    replicaTimeoutMs: msOf(given, 'replicaTimeout', 'ms'),
    redirectTimeMs: msOf(given, 'redirectTime', 's'),
    waitForNodesMs: msOf(given, 'waitForNodes', 's'),
    measureMs: msOf(given, 'measure', 's'),
    maxLoadPercent: given['maxLoad'],
    searchOwners: given['searchMultipleOwners'],
    client: connectTimeoutMs === undefined ? undefined : { ...(client as object), connectTimeoutMs },
    savePlan: typeof plan === 'string' && savePlan === undefined ? save : undefined,
  };
};

const moveSettings = ['rate', 'pipeline', 'replace', 'bigKeys', 'engine', 'timeout', 'maxPause'];

/** Puts the flags for moves into `moveOptions`. */
const moving: Translation = (given) => {
  if (moveSettings.every((name) => given[name] === undefined)) return {};
  const times = { timeout: msOf(given, 'timeout', 'ms'), maxPause: msOf(given, 'maxPause', 'ms') };
  const base = { ...defaultMoveOptions, ...(given['moveOptions'] as object) };
  return { moveOptions: moveOptionsFrom({ ...(given as MoveSettings), ...times }, base) };
};

/** Builds the request from the flags, unless the program has its own. The flags for moves apply to both. */
function requesting(ofFlags: (given: Given) => Given | undefined, isFunction = true): Translation {
  return async (given) => {
    const options = (await moving(given))['moveOptions'] ?? given['moveOptions'];
    const withMoves = (request: unknown): unknown =>
      isRecord(request) && isRecord(options)
        ? { ...request, options: { ...options, ...(request['options'] as object) } }
        : request;
    const { request } = given;
    if (typeof request === 'function')
      return {
        moveOptions: options,
        request: options && (async (...args: unknown[]) => withMoves(await request(...args))),
      };
    const built = request ?? ofFlags(given);
    const isWrapped = isFunction && request === undefined && built !== undefined;
    return { moveOptions: options, request: isWrapped ? () => withMoves(built) : withMoves(built) };
  };
}

const ofNode = requesting(({ node, drain = false, withReplicas = false }) =>
  node === undefined ? undefined : { nodeId: nameOf(node), drain, withReplicas },
);
const byRole: Translation = (given) => ({
  only: ['masters', 'replicas', 'sentinels'].find((role) => given[role] === true),
});

function weightsOf(weight: unknown): unknown {
  return typeof weight === 'string' || Array.isArray(weight)
    ? weightsIn([weight].flat().map(String))
    : weight;
}

function failoverRequest({ replica, awayFrom, spread, ...given }: Given): Given | undefined {
  if (awayFrom !== undefined) return { awayFrom };
  if (spread === true) return { spread };
  return replica === undefined ? undefined : { replicaId: nameOf(replica), way: wayOf(given) };
}

export const translations = {
  aclSync: ({ from }) => ({ from: nameOf(from) }),
  addNode: ({ newNode, replica, masterId, request }) => ({
    newNode: addressOf(newNode),
    request: request ?? { as: replica ? 'replica' : 'master', masterId: nameOf(masterId) },
  }),
  call: async (given) => ({ ...(await byRole(given)), timeoutMs: msOf(given, 'timeout', 'ms') }),
  config: byRole,
  create: ({ nodes, rejoin, wait }) => ({
    nodes: addressesOf(nodes),
    rejoin: addressOf(rejoin),
    ...(wait !== undefined && waitsOf(wait as boolean)),
  }),
  failover: async (given) => ({
    ...(await requesting(failoverRequest)(given)),
    ofGroup:
      given['ofGroup'] ??
      (given['request'] === undefined
        ? () => ({
            replica: nameOf(given['replica']),
            master: given['master'],
            force: wayOf(given) !== 'manual',
          })
        : undefined),
  }),
  fix: async (given) => ({
    ...(await moving(given)),
    withUnreachable: given['fixWithUnreachableMasters'],
    includeMoving: given['fixMovingSlots'],
  }),
  importKeys: async (given) => ({
    ...(await moving(given)),
    source: addressOf(given['from'] ?? given['source']),
  }),
  keys: ({ node, rate }) => ({ node: nameOf(node), keysPerSecond: rate }),
  ofNode,
  rebalance: requesting(
    ({ weight, by, threshold, useEmptyMasters }) => ({
      weights: weightsOf(weight),
      by,
      thresholdPercent: threshold,
      useEmptyMasters,
    }),
    false,
  ),
  replaceNode: ({ oldNode, oldId, newNode }) => ({
    oldId: oldId ?? (oldNode === undefined ? undefined : () => nameOf(oldNode)),
    newNode: addressOf(newNode),
  }),
  replicate: ({ replica, master }) => ({ replica: nameOf(replica), master: nameOf(master) }),
  reshard: async (given) => ({
    ...(await requesting(() => undefined)(given)),
    from: Array.isArray(given['from']) ? given['from'].map(nameOf) : nameOf(given['from']),
    to: nameOf(given['to']),
  }),
  restart: (given) => ({
    restartTimeoutMs: msOf(given, 'restartTimeout', 's'),
  }),
  async restore({ range, rangeFile }) {
    const text = typeof rangeFile === 'string' ? (await readFile(rangeFile, 'utf8')).trim() : range;
    return {
      ranges: text === undefined || text === null ? undefined : parseRanges(String(text as string | number)),
    };
  },
  scale: async (given) => ({
    ...(await moving(given)),
    add: addressesOf(given['add']),
    remove: namesOf(given['remove']),
  }),
  slowlog: (given) => ({ sinceMs: msOf(given, 'since', 's') }),
  sync: (given) => ({
    source: addressesOf(given['from'] ?? given['source']),
    until: (given['cutover'] === true && 'cutover') || (given['once'] === true && 'caught-up') || undefined,
    keysPerSecond: given['rate'],
    cutoverTimeoutMs: msOf(given, 'cutoverTimeout', 'ms'),
  }),
  verify(given) {
    const from = given['from'] ?? given['source'];
    const isBackup = isRecord(from) && 'dir' in from && !isAddress(from);
    return {
      source:
        typeof from === 'string' && existsSync(from) ? { dir: from } : isBackup ? from : addressesOf(from),
      maxLagMs: msOf(given, 'maxLag', 'ms'),
      ttlToleranceMs: msOf(given, 'ttlTolerance', 'ms'),
    };
  },
  wait: (given) => ({
    for: typeof given['for'] === 'string' ? given['for'].split(',') : (given['for'] ?? waitDefaults.for),
    timeoutMs: msOf(given, 'timeout', 'ms') ?? given['timeoutMs'] ?? waitDefaults.timeoutMs,
  }),
} satisfies Record<string, Translation>;

/** Throws a TribError ("usage"), or the system's error for a file that cannot be read. */
export async function translated(given: Given, own: Translation | undefined): Promise<Given> {
  const added = Object.entries({ ...(await common(given)), ...(await own?.(given)) });
  return { ...given, ...Object.fromEntries(added.filter(([, value]) => value !== undefined)) };
}
