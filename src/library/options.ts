/**
 * Describes the options of the library, which no compiler checks for plain JavaScript. The schemas accept what the
 * operations can use, such as a number in a string. They are built in functions, so that an import runs none of this.
 */
import * as v from 'valibot';
import { conditions } from '../cluster/model/readiness.ts';
import { TribError } from '../core/errors.ts';
import { balanceUnits, engines, type MoveOptions } from '../plan/plan.ts';

/** The description of each schema completes "... must be". */
export type Shape = Readonly<Record<string, v.GenericSchema>>;

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Throws a TribError ("usage") that never repeats a value, which may be a password. Other members are ignored. */
export function refuseWrong(value: unknown, shape: Shape, whole: 'options' | 'request'): void {
  if (!isRecord(value)) throw new TribError('usage', `The ${whole} must be an object.`);
  const [wrong] = v.safeParse(v.object(shape), value, { abortEarly: true }).issues?.[0].path ?? [];
  if (wrong === undefined) return;
  const name = String(wrong.key);
  const verb = wrong.value === undefined ? 'is missing: it must be' : 'must be';
  throw new TribError('usage', `"${name}" in the ${whole} ${verb} ${textOf(shape[name] ?? v.never())}.`);
}

export function pairsOf(value: object): [string, number][] {
  return Symbol.iterator in value ? [...(value as Iterable<[string, number]>)] : Object.entries(value);
}

const kind = (text: string, schema: v.GenericSchema): v.GenericSchema => v.pipe(schema, v.description(text));
const textOf = (schema: v.GenericSchema): string => v.getDescription(schema) ?? 'valid';
const either = (a: v.GenericSchema, b: v.GenericSchema) =>
  kind(`${textOf(a)}, or ${textOf(b)}`, v.union([a, b]));
const listOf = (items: string, item: v.GenericSchema) => kind(`an array of ${items}`, v.array(item));
const oneOrMany = (item: v.GenericSchema) => v.union([item, v.array(item)]);
const oneOf = (...words: string[]) => kind(`one of ${words.join(', ')}`, v.picklist(words));
const optional = <const Name extends string>(schema: v.GenericSchema, ...names: Name[]) =>
  v.entriesFromList(names, kind(textOf(schema), v.nullish(schema)));

export type Schemas = ReturnType<typeof schemas>;

export function schemas() {
  const text = kind('a string', v.string());
  const numeric = v.pipe(v.union([v.number(), v.string()]), v.toNumber());
  const number = kind('a number', numeric);
  const word = v.union([text, number, v.instance(Uint8Array)]);
  const whole = v.pipe(v.number(), v.integer(), v.minValue(0));
  const count = kind('a whole number from 1', v.pipe(whole, v.minValue(1)));
  // Strings such as "false" from the environment are refused, because a misread switch can cost keys.
  const flag = kind('true or false', v.union([v.boolean(), v.picklist([0, ''])]));
  const callback = kind('a function', v.function());
  const object = kind('an object', v.custom(isRecord));
  const node = kind('the ID or the host:port of a node', text);
  const namedNode = kind('the ID, name, host:port or port of a node', v.union([text, count]));
  const address = kind('an address as "host:port" or { host, port }', v.object({ host: text, port: number }));
  const addresses = listOf('addresses as "host:port" or { host, port }', address);
  const patterns = either(text, listOf('strings', text));
  const ranges = listOf('ranges as { first, last }', v.object({ first: number, last: number }));
  const nodes = v.array(v.object({ address, zone: v.nullish(text) }));
  const zoned = kind('{ nodes }, each with an address as { host, port } and a zone', v.object({ nodes }));
  const request = kind('a function that gets the topology and returns the request', callback);
  const seeds = kind(
    'a string such as "127.0.0.1:7000", { host, port }, or an array of those',
    oneOrMany(v.union([text, address])),
  );
  const weights = kind(
    'a Map or an object with a number for each node',
    v.pipe(
      v.custom<object>((value) => typeof value === 'object'),
      v.transform(pairsOf),
      v.array(v.tuple([node, number])),
    ),
  );
  const login = kind('{ username, password }, with a password', v.object({ password: word }));

  const safety = {
    ...optional(flag, 'allowEviction', 'failOnDoubt', 'ignoreLaggingReplicas'),
    ...optional(flag, 'durable', 'noSave', 'noPromote', 'replace'),
    ...optional(number, 'replicaTimeoutMs', 'redirectTimeMs', 'maxLoadPercent', 'keysPerSecond'),
  };
  const move = {
    ...safety,
    ...optional(number, 'timeoutMs', 'maxPauseMs'),
    ...optional(flag, 'isTimeoutFixed', 'isPauseFixed'),
    ...optional(kind('a number above 0', v.pipe(numeric, v.gtValue(0))), 'pipeline'),
    ...optional(oneOf(...engines), 'engine'),
    ...optional(text, 'bigKeys'),
  } satisfies Record<keyof MoveOptions, unknown>;

  // These options are checked for every operation, because each name has only one meaning.
  const common = {
    ...safety,
    ...optional(login, 'credentials', 'sourceCredentials'),
    ...optional(callback, 'approve', 'savePlan', 'restartNode'),
    ...optional(number, 'joinTimeoutMs', 'restartTimeoutMs', 'waitForNodesMs', 'measureMs', 'maxCopyBytes'),
    ...optional(number, 'biggest', 'hottest', 'depth'),
    ...optional(text, 'journalDir', 'stateDir', 'file', 'fromMaster', 'separator', 'until'),
    ...optional(flag, 'dryRun', 'copy', 'replaceTarget', 'reset', 'prune', 'partial', 'rewrite', 'rollBack'),
    ...optional(flag, 'allowDataLoss', 'allowDowntime', 'deleteOldCopies', 'separateVolumes', 'startOver'),
    ...optional(flag, 'byPrefix', 'count', 'functions', 'ifNotExists', 'includeMoving', 'monitor', 'spread'),
    ...optional(flag, 'searchOwners', 'serveAtOnce', 'skipUnreachable', 'values', 'waitServing'),
    ...optional(
      flag,
      'withUnreachable',
      'searchMultipleOwners',
      'fixWithUnreachableMasters',
      'fixMovingSlots',
    ),
    ...optional(
      flag,
      'wait',
      'drain',
      'withReplicas',
      'useEmptyMasters',
      'force',
      'takeover',
      'once',
      'cutover',
    ),
    ...optional(flag, 'masters', 'sentinels'),
    ...optional(text, 'rangeFile', 'awayFrom'),
    // flag-options.ts checks these, or passes them on under another name.
    ...optional(
      v.any(),
      'connectTimeout',
      'joinTimeout',
      'replicaTimeout',
      'redirectTime',
      'waitForNodes',
      'measure',
    ),
    ...optional(
      v.any(),
      'timeout',
      'maxPause',
      'restartTimeout',
      'cutoverTimeout',
      'maxLag',
      'ttlTolerance',
      'since',
    ),
    ...optional(
      v.any(),
      'maxLoad',
      'rate',
      'pipeline',
      'bigKeys',
      'engine',
      'weight',
      'by',
      'threshold',
      'masterId',
      'oldNode',
    ),
    ...optional(either(flag, callback), 'copySetup'),
    ...optional(kind('a string', word), 'secretValue'),
    ...optional(kind('an object, or left out for no TLS', v.custom(Boolean)), 'tls'),
    ...optional(either(object, kind('false', v.literal(false))), 'sourceTls'),
    ...optional(object, 'moveOptions', 'client', 'clock', 'random', 'pace'),
    ...optional(kind('an AbortSignal', v.object({ addEventListener: callback })), 'signal'),
  };

  const zones = optional(zoned, 'zones');
  const filter = optional(patterns, 'match', 'exclude');
  const databases = optional(number, 'fromDb', 'toDb');
  const target = { seeds, ...filter, ...databases, ...optional(flag, 'standalone', 'onlyDb0') };
  const chosenKeys = {
    ...{ seeds, ...filter, ...optional(number, 'database'), ...optional(node, 'node') },
    ...{ ...optional(text, 'type'), ...optional(flag, 'noTtl') },
  };
  const only = optional(oneOf('masters', 'replicas'), 'only');
  const anyRequest = optional(either(object, request), 'request');

  /** The options of each operation besides the common ones. */
  const operations = {
    seeded: { seeds },
    zoned: { seeds, ...zones },
    withRequest: { seeds, request },
    ofNode: { seeds, request: kind(`${textOf(request)}, unless "node" is given`, callback) },
    fix: { seeds },
    restart: { seeds },
    withLayout: {
      layout: kind('a layout with "nodes"', v.object({ nodes: v.array(v.object({ address })) })),
    },
    aclSync: { seeds, from: node },
    addNode: { seeds, newNode: address, ...optional(flag, 'replica'), ...anyRequest },
    apply: {
      ...optional(seeds, 'seeds'),
      plan: kind('a plan, as parsePlan returns it', v.object({ steps: v.array(v.any()), operation: text })),
    },
    backup: { seeds, dir: text },
    call: {
      seeds,
      command: listOf('strings, numbers or buffers', word),
      ...optional(number, 'database', 'timeoutMs'),
    },
    configDiff: { seeds, ...only },
    configSet: { seeds, name: text, value: text, ...only },
    create: { nodes: addresses, ...optional(number, 'replicas'), ...optional(address, 'rejoin') },
    deleteKeys: { ...chosenKeys, match: patterns },
    // A failover by Sentinels needs no request.
    failover: { seeds, ...zones, ...optional(request, 'request'), ...optional(callback, 'ofGroup') },
    importKeys: { seeds, source: address, ...databases },
    keys: chosenKeys,
    locate: { seeds, keys: listOf('strings or buffers', v.union([text, v.instance(Uint8Array)])) },
    rebalance: { seeds, ...anyRequest },
    releaseSource: { source: addresses },
    replaceNode: {
      seeds,
      newNode: address,
      oldId: kind(`a function that returns ${textOf(node)}`, callback),
    },
    replicate: { seeds, ...zones, replica: node, master: node },
    spreadReplicas: {
      seeds,
      ...zones,
      ...optional(kind('left out with "spread"', v.never()), 'replica', 'master'),
    },
    reshardByCount: {
      seeds,
      from: kind('"all", a node such as "127.0.0.1:7000", or an array of nodes', oneOrMany(namedNode)),
      to: namedNode,
      slots: count,
    },
    reshardByRange: {
      seeds,
      to: namedNode,
      range: kind('a string such as "100-200,5000"', text),
      ...optional(kind('left out with "range"', v.never()), 'from', 'slots'),
    },
    restore: { ...target, dir: text, ...optional(ranges, 'ranges') },
    scale: {
      ...{ seeds, ...zones, ...optional(addresses, 'add') },
      ...optional(listOf('IDs or host:port of nodes', node), 'remove'),
      ...optional(kind('a whole number', whole), 'replicas'),
      ...optional(flag, 'ifExists', 'allowFewMasters'),
    },
    setTimeoutOfNodes: { seeds, timeoutMs: number },
    slowlog: { seeds, ...optional(number, 'sinceMs') },
    sync: { ...target, source: addresses, ...optional(number, 'cutoverTimeoutMs', 'watchMs') },
    verify: {
      ...target,
      source: either(addresses, kind('{ dir }', v.object({ dir: text }))),
      ...optional(number, 'maxLagMs', 'ttlToleranceMs'),
    },
    wait: {
      seeds,
      for: listOf(`conditions (${conditions.join(', ')})`, oneOf(...conditions)),
      ...optional(number, 'timeoutMs'),
    },
  } satisfies Record<string, Shape>;

  const options = optional(object, 'options');
  const [role, way] = [oneOf('master', 'replica'), oneOf('manual', 'force', 'takeover')];
  const sourceIds = either(listOf('IDs or addresses', node), kind('"all"', v.literal('all')));

  /** Some requests have several forms, which their members tell apart. */
  const requests = {
    addNode: ({ masterId }) =>
      masterId === undefined ? optional(role, 'as') : { as: role, ...optional(node, 'masterId') },
    failover: (given): Shape => {
      if ('awayFrom' in given) return { awayFrom: text };
      return 'spread' in given ? {} : { replicaId: node, ...optional(way, 'way') };
    },
    ofNode: () => ({ nodeId: node, ...options }),
    rebalance: () => ({
      ...{ ...optional(oneOf(...balanceUnits), 'by'), ...optional(weights, 'weights') },
      ...{ ...optional(number, 'thresholdPercent'), ...options },
    }),
    reshard: (given): Shape => ({
      targetId: node,
      ...('ranges' in given ? { ranges } : { slots: count, sourceIds }),
      ...options,
    }),
  } satisfies Record<string, (given: Record<string, unknown>) => Shape>;

  return { common, move, operations, requests };
}
