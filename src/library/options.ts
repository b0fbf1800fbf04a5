/**
 * Checks the options of the library, which no compiler does for plain JavaScript. Accepts what the operations can use,
 * such as a number in a string, and never repeats a value: it may be a password.
 */
import { conditions } from '../cluster/model/readiness.ts';
import { TribError } from '../core/errors.ts';
import { balanceUnits, engines } from '../plan/plan.ts';

interface Kind {
  /** Completes "... must be". */
  readonly text: string;
  readonly fits: (value: unknown) => boolean;
  readonly isOptional?: boolean;
}

export type Shape = Readonly<Record<string, Kind>>;

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function firstWrong(value: Record<string, unknown>, shape: Shape): [string, Kind] | undefined {
  return Object.entries(shape).find(([name, { fits, isOptional }]) =>
    value[name] === undefined || value[name] === null ? !isOptional : !fits(value[name]),
  );
}

/** Throws a TribError ("usage"). Members that `shape` lacks are ignored. */
export function refuseWrong(value: unknown, shape: Shape, whole: 'options' | 'request'): void {
  if (!isRecord(value)) throw new TribError('usage', `The ${whole} must be an object.`);
  const wrong = firstWrong(value, shape);
  if (wrong === undefined) return;
  const [name, { text }] = wrong;
  const verb = value[name] === undefined ? 'is missing: it must be' : 'must be';
  throw new TribError('usage', `"${name}" in the ${whole} ${verb} ${text}.`);
}

const kind = (text: string, fits: Kind['fits']): Kind => ({ text, fits });
const optional = (one: Kind): Kind => ({ ...one, isOptional: true });
const either = (a: Kind, b: Kind): Kind =>
  kind(`${a.text}, or ${b.text}`, (value) => a.fits(value) || b.fits(value));
const listOf = (items: string, { fits }: Kind): Kind =>
  kind(`an array of ${items}`, (value) => Array.isArray(value) && value.every(fits));
const record = (text: string, shape: Shape): Kind =>
  kind(text, (value) => isRecord(value) && firstWrong(value, shape) === undefined);
const oneOf = (...words: readonly unknown[]): Kind =>
  kind(`one of ${words.join(', ')}`, (value) => words.includes(value));
const allOptional = (one: Kind, ...names: string[]): Shape =>
  Object.fromEntries(names.map((name) => [name, optional(one)]));

const text = kind('a string', (value) => typeof value === 'string');
const number = kind(
  'a number',
  (value) => (typeof value === 'number' || text.fits(value)) && !Number.isNaN(Number(value)),
);
const word = kind(
  'a string',
  (value) => text.fits(value) || number.fits(value) || value instanceof Uint8Array,
);
const count = kind('a whole number from 1', (value) => Number.isInteger(value) && Number(value) >= 1);
const positive = kind('a number above 0', (value) => number.fits(value) && Number(value) > 0);
/** For the switches whose misreading costs keys, as with "true" or "false" from the environment. */
const flag = kind('true or false', (value) => value === true || !value);
const callback = kind('a function', (value) => typeof value === 'function');
const object = record('an object', {});
const list = kind('an array', Array.isArray);
const node = kind('the ID or the host:port of a node', text.fits);
const address = record('an address as { host, port }', { host: text, port: number });
const addresses = listOf('addresses as { host, port }', address);
const patterns = either(text, listOf('strings', text));
const ranges = listOf('ranges as { first, last }', record('a range', { first: number, last: number }));
const layout = record('a layout with "nodes"', { nodes: listOf('nodes', record('a node', { address })) });
const zones = optional(
  record('{ nodes }, each with an address as { host, port } and a zone', {
    nodes: listOf('nodes', record('a node', { address, zone: optional(text) })),
  }),
);
const request = kind('a function that gets the topology and returns the request', callback.fits);
const seeds = kind('a string such as "127.0.0.1:7000", or an array of those or of { host, port }', (value) =>
  [value].flat().every(either(text, address).fits),
);
const weights = kind(
  'a Map or an object with a number for each node',
  (value) =>
    typeof value === 'object' &&
    pairsOf(value ?? {}).every((pair) => Array.isArray(pair) && node.fits(pair[0]) && number.fits(pair[1])),
);

export function pairsOf(value: object): [string, number][] {
  return Symbol.iterator in value ? [...(value as Iterable<[string, number]>)] : Object.entries(value);
}

export const commonShape: Shape = {
  ...allOptional(
    record('{ username, password }, with a password', { password: word }),
    'credentials',
    'sourceCredentials',
  ),
  ...allOptional(callback, 'approve', 'savePlan', 'restartNode'),
  ...allOptional(
    number,
    'joinTimeoutMs',
    'replicaTimeoutMs',
    'restartTimeoutMs',
    'redirectTimeMs',
    'waitForNodesMs',
    'measureMs',
    'maxCopyBytes',
    'keysPerSecond',
  ),
  ...allOptional(text, 'journalDir', 'stateDir'),
  ...allOptional(flag, 'dryRun', 'copy', 'durable', 'replace', 'replaceTarget', 'reset', 'prune'),
  ...allOptional(flag, 'allowDataLoss', 'allowEviction', 'deleteOldCopies', 'failOnDoubt', 'separateVolumes'),
  tls: optional(kind('an object, or left out for no TLS', Boolean)),
  moveOptions: optional(object),
  signal: optional(record('an AbortSignal', { addEventListener: callback })),
};

export const moveShape: Shape = {
  pipeline: optional(positive),
  engine: optional(oneOf(...engines)),
  ...allOptional(flag, 'replace', 'durable'),
};

const filter = allOptional(patterns, 'match', 'exclude');
const databases = allOptional(number, 'fromDb', 'toDb');
const selection = { ...filter, ...databases, onlyDb0: optional(flag) };
const target = { seeds, standalone: optional(flag) };
const chosenKeys = {
  ...filter,
  database: optional(number),
  node: optional(node),
  type: optional(text),
  noTtl: optional(flag),
};
const namedNode = kind(
  'the ID, name, host:port or port of a node',
  (value) => text.fits(value) || count.fits(value),
);
const sources = kind('"all", a node such as "127.0.0.1:7000", or an array of nodes', (value) =>
  [value].flat().every(namedNode.fits),
);
const only = optional(oneOf('masters', 'replicas'));

/** The options of each operation besides the common ones. */
export const shapes = {
  seeded: { seeds },
  zoned: { seeds, zones },
  withRequest: { seeds, request },
  withLayout: { layout },
  aclSync: { seeds, from: node },
  addNode: { seeds, newNode: address, request: optional(either(object, request)) },
  apply: {
    seeds: optional(seeds),
    plan: record('a plan, as parsePlan returns it', { steps: list, operation: text }),
  },
  backup: { seeds, dir: text },
  call: {
    seeds,
    command: listOf('strings, numbers or buffers', word),
    ...allOptional(number, 'database', 'timeoutMs'),
  },
  configDiff: { seeds, only },
  configSet: { seeds, name: text, value: text, only },
  create: { nodes: addresses, replicas: optional(number), rejoin: optional(address) },
  deleteKeys: { seeds, ...chosenKeys, match: patterns },
  // A failover by Sentinels needs no request.
  failover: { seeds, zones, request: optional(request), ofGroup: optional(callback) },
  importKeys: { seeds, source: address, ...databases },
  keys: { seeds, ...chosenKeys, printLines: optional(callback) },
  locate: {
    seeds,
    keys: listOf(
      'strings or buffers',
      kind('a key', (key) => typeof key !== 'number' && word.fits(key)),
    ),
  },
  rebalance: { seeds, request: optional(either(object, request)) },
  releaseSource: { source: addresses },
  replaceNode: {
    seeds,
    newNode: address,
    oldId: kind(`a function that returns ${node.text}`, callback.fits),
  },
  replicate: { seeds, zones, replica: node, master: node },
  spreadReplicas: {
    seeds,
    zones,
    ...allOptional(
      kind('left out with "spread"', () => false),
      'replica',
      'master',
    ),
  },
  reshardByCount: { seeds, from: sources, to: namedNode, slots: count },
  reshardByRange: {
    seeds,
    to: namedNode,
    range: kind('a string such as "100-200,5000"', text.fits),
    ...allOptional(
      kind('left out with "range"', () => false),
      'from',
      'slots',
    ),
  },
  restore: { ...target, dir: text, ranges: optional(ranges), ...selection },
  scale: {
    seeds,
    zones,
    add: optional(addresses),
    remove: optional(listOf('IDs or host:port of nodes', node)),
    replicas: optional(kind('a whole number', (value) => value === 0 || count.fits(value))),
    ifExists: optional(flag),
    allowFewMasters: optional(flag),
  },
  setTimeoutOfNodes: { seeds, timeoutMs: number },
  slowlog: { seeds, sinceMs: optional(number) },
  sync: { ...target, source: addresses, ...selection, ...allOptional(number, 'cutoverTimeoutMs', 'watchMs') },
  verify: {
    ...target,
    source: either(addresses, record('{ dir }', { dir: text })),
    ...selection,
    ...allOptional(number, 'maxLagMs', 'ttlToleranceMs'),
  },
  wait: {
    seeds,
    for: listOf(`conditions (${conditions.join(', ')})`, oneOf(...conditions)),
    timeoutMs: optional(number),
  },
} satisfies Record<string, Shape>;

const options = optional(object);

export type RequestShape = (given: Record<string, unknown>) => Shape;

/** Some requests have several forms, which their members tell apart. */
export const requestShapes = {
  addNode: ({ masterId }) => ({
    as: { ...oneOf('master', 'replica'), isOptional: masterId === undefined },
    masterId: optional(node),
  }),
  failover: (given): Shape => {
    if ('awayFrom' in given) return { awayFrom: text };
    return 'spread' in given ? {} : { replicaId: node, way: optional(oneOf('manual', 'force', 'takeover')) };
  },
  ofNode: () => ({ nodeId: node, options }),
  rebalance: () => ({
    by: optional(oneOf(...balanceUnits)),
    weights: optional(weights),
    thresholdPercent: optional(number),
    options,
  }),
  reshard: (given): Shape => {
    const sourceIds = either(listOf('IDs or addresses', node), kind('"all"', oneOf('all').fits));
    return { targetId: node, ...('ranges' in given ? { ranges } : { slots: count, sourceIds }), options };
  },
} satisfies Record<string, RequestShape>;
