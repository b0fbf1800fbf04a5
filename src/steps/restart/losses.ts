/** Checks that a node has returned from its restart with its password and its keys. */

import { lastingKeys, needsPassword } from '../../cluster/checks/restart-risks.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, orWithFlag } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { warningIfAccepted } from '../../events/events.ts';
import type { Restart } from '../../plan/steps/restart.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type InfoFields, infoKeyCount, infoNumber, infoVolatileKeys } from '../../protocol/text/info.ts';
import { askInfo, askWrites, type Counters, countersOf, mayHaveSetExpiry } from '../../survey/removals.ts';
import type { Observer } from './observer.ts';

/** Clients may have removed this many keys in the moment before the shutdown, of which no statistics remain. */
const unseenRemovals = 10;
/** Keys with a longer average time to live cannot mostly expire between the last look and the shutdown. */
const longTtlMs = 60_000;

/** What a master had just before its restart. */
export interface Farewell {
  readonly info: InfoFields;
  /** How many keys without a time to live may be missing, because clients may have deleted them or set an expiry. */
  readonly excused: number;
}

/**
 * Throws a TribError ("failed") if the node has returned without its password. Only a restart shows that, since no
 * command reports whether a password is in a node's files. `isEarlier`: an earlier run has restarted the node, and the
 * operator may have removed the password from all nodes since.
 */
export function refuseOpenNode({ hadPassword }: Restart, observer: Observer, isEarlier: boolean): void {
  const { node, name, topology } = observer;
  if (!hadPassword || needsPassword(node) !== false) return;
  if (isEarlier && !topology.nodes.some(needsPassword)) return;
  throw new TribError(
    'failed',
    say`${mention(name)} has returned without its password, so anybody can use it now.`,
    {
      reason: 'data-at-risk',
      node: name,
      hint: say`No further node was restarted. This reads the password from the terminal or a pipe, and saves it on all nodes: ${advice`trib config set ${seedsOf(topology)} requirepass --rewrite --yes`}`,
    },
  );
}

/**
 * Reads what a master has just before its restart. `earlier` is its INFO from before its save, with command statistics.
 * Returns undefined if either INFO is unavailable.
 */
export async function lastLook(
  earlier: InfoFields | undefined,
  observer: Observer,
): Promise<Farewell | undefined> {
  const info = await askInfo(observer.context.pool.at(observer.node));
  if (earlier === undefined || info === undefined) return undefined;
  const excused = (await mayHaveRemoved(countersOf(earlier), earlier, info, observer))
    ? Number.POSITIVE_INFINITY
    : unseenRemovals * Number(await mayHaveRemoved({}, undefined, info, observer));
  return { info, excused };
}

/**
 * True if clients may have deleted keys or set expiries since `earlier`, or without it since the server started. Keys
 * that have expired do not count.
 */
async function mayHaveRemoved(
  before: Counters,
  earlier: InfoFields | undefined,
  info: InfoFields,
  { context, node }: Observer,
): Promise<boolean> {
  const expired = { expired_keys: countersOf(info)['expired_keys'] ?? 0 };
  const writes = await askWrites(context.pool.at(node), { ...before, ...expired }, info);
  const start = earlier ?? new Map([...info].filter(([field]) => !field.startsWith('cmdstat_')));
  return writes.mayHaveRemoved || (infoVolatileKeys(info) > 0 && mayHaveSetExpiry(start, info));
}

/**
 * Throws a TribError ("failed") if keys are missing that neither clients nor expiry explain. If half of the
 * keys or more are missing, deletions by clients do not count as an explanation. `keysBefore` counts only
 * keys without a time to live.
 */
export async function refuseLoss(
  keysBefore: number,
  farewell: Farewell | undefined,
  observer: Observer,
): Promise<void> {
  const { node, name, context } = observer;
  const info = farewell && (await askInfo(context.pool.at(node)));
  const had = farewell === undefined ? keysBefore : lastingIn(farewell.info);
  const has = info === undefined ? lastingKeys(node) : lastingIn(info);
  let isLost = has < had && has <= had / 2;
  let message = say`${mention(name)} had ${counted(had, 'key')} without a time to live before its restart, and has ${has} now.`;
  if (farewell !== undefined && info !== undefined && !isLost) {
    isLost = had - has > farewell.excused && !(await mayHaveRemoved({}, undefined, info, observer));
    if (!isLost && lacksExpiringKeys(farewell.info, info)) {
      isLost = true;
      message = say`${mention(name)} had ${counted(infoKeyCount(farewell.info), 'key')} before its restart, and has loaded only ${loadedIn(info)}.`;
    }
  }
  if (!isLost) return;
  const loss = new TribError('failed', message, {
    reason: 'keys-lost',
    node: name,
    hint: orWithFlag(
      'No further node was restarted. Check that it starts with its own files, and copy them before it saves again. To continue without the keys, add --allow-data-loss.',
      '--allow-data-loss',
    ),
  });
  context.emit(warningIfAccepted(context.options.allowDataLoss, loss));
}

function lastingIn(info: InfoFields): number {
  return infoKeyCount(info) - infoVolatileKeys(info, 0);
}

/** The keys in the RDB file that a server has loaded, expired ones too. NaN before Redis 7.0. */
function loadedIn(info: InfoFields): number {
  const count = (field: string): number => infoNumber(info, `rdb_last_load_keys_${field}`) ?? Number.NaN;
  return count('loaded') + count('expired');
}

/**
 * True if the node has loaded less than half of its keys, although their times to live are long. It applies only
 * without an append only file, whose keys INFO does not count as loaded.
 */
function lacksExpiringKeys(before: InfoFields, now: InfoFields): boolean {
  const ttlMs = Number(/\bavg_ttl=(\d+)/.exec(before.get('db0') ?? '')?.[1]);
  const half = infoKeyCount(before) / 2;
  return (
    now.get('aof_enabled') === '0' && ttlMs > longTtlMs && loadedIn(now) < half && infoKeyCount(now) < half
  );
}
