/**
 * Explains why an atomic slot migration failed: the cause as reported by the server that knows it, a remedy, and
 * whether MIGRATE can be used instead.
 */

import { memoryOf } from '../../cluster/settings/memory.ts';
import { advice, type Hint, hintText, orWithFlag, remediesOf, withFlag } from '../../core/advice.ts';
import { listOf } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { type Mention, say, sentences, type Text } from '../../core/text.ts';
import { type SlotRange, slotList } from '../../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { infoNumber } from '../../protocol/text/info.ts';
import {
  brandedVersion,
  cannotReachSource,
  disagreesAboutOwner,
  hasOpenSlots,
  hidesCause,
  isAccessDenied,
  isLateHandOver,
  isOutOfMemory,
  isWrongPassword,
  lacksPermission,
  lacksSlots,
} from '../../protocol/text/server-replies.ts';
import type { SlotMigration } from '../../protocol/text/slot-migrations.ts';
import { databasesOf } from '../../survey/databases.ts';
import { readsFormatOf } from '../../transfer/readable/format.ts';
import { remedyForFormat } from '../../transfer/readable/remedy.ts';
import type { Ends } from '../ends.ts';

interface Failure {
  readonly code: TribError['code'];
  /** State of the slots after the failure. */
  readonly outcome: Text;
  /** Remedy for the next atomic migration; "" if unknown. */
  readonly advice: Hint;
  /** True if the slots are closed, the source has all keys, and the cause does not affect MIGRATE. */
  readonly allowsMigrate: boolean;
  /** Set if MIGRATE helps only by letting the target evict keys. */
  readonly needsEviction?: true;
  /** Set if the cause passes. Valkey gives up at the first BUSY, if gossip has not told an end the owner yet, and if the target stalls. */
  readonly passesWith?: 'script' | 'gossip' | 'stall';
}

export class AtomicMigrationFailed extends TribError {
  readonly failure: Failure;

  constructor(message: Text, failure: Failure) {
    const again = remediesOf(failure.advice).flatMap((remedy) => remedy.again ?? []);
    const text = sentences(failure.outcome, hintText(failure.advice));
    super(failure.code, message, { hint: again.length === 0 ? text : { text, again } });
    this.failure = failure;
  }
}

/** The error for a reason of trib's own. `known`: what differs from a failure that leaves the slots on the source. */
export function migrationFailure(
  ends: Ends,
  slots: readonly SlotRange[],
  reason: Text,
  known: Partial<Failure> = {},
): AtomicMigrationFailed {
  const [source, target] = [mention(ends.source.address), mention(ends.target.address)];
  return new AtomicMigrationFailed(
    say`${source} did not migrate slots ${slotList(slots)} to ${target}: ${reason}.`,
    {
      code: 'failed',
      outcome: say`The slots stay with ${source}, with all their keys.`,
      advice: '',
      allowsMigrate: true,
      ...known,
    },
  );
}

/**
 * The error for the message of a server, from which it derives the remedy. `known`: facts that override the derived
 * ones. `reporter`: the server that has sent the message, if the sentence should name it.
 */
export function reportedFailure(
  ends: Ends,
  slots: readonly SlotRange[],
  said: string,
  known: Partial<Failure> = {},
  reporter?: Mention,
): AtomicMigrationFailed {
  const [source, target] = [mention(ends.source.address), mention(ends.target.address)];
  const message = said.trim().replace(/[:.\s]+$/, '') || said;
  return migrationFailure(ends, slots, reporter ? say`${reporter} reports: ${message}` : message, {
    code: isAccessDenied(said) ? 'auth' : 'failed',
    ...judge(said, memoryOf(ends.targetInfo).evicts, source, target),
    ...known,
  });
}

function judge(said: string, targetEvicts: boolean, source: Mention, target: Mention): Partial<Failure> {
  if (isOutOfMemory(said)) {
    const remedy = say`Increase maxmemory of ${target}, or move fewer slots.`;
    return targetEvicts
      ? {
          advice: orWithFlag(
            say`${remedy} To let it evict the keys that do not fit, use --engine migrate --allow-eviction.`,
            '--engine migrate --allow-eviction',
          ),
          needsEviction: true,
        }
      : { advice: remedy, allowsMigrate: false };
  }
  if (cannotReachSource(said))
    return {
      advice: say`${target} connects to ${source} as a replica does. With TLS, set tls-replication yes on all nodes. Otherwise check firewalls and cluster-announce-port.`,
    };
  if (lacksPermission(said))
    return {
      advice: say`On ${source} and ${target}, grant the user for replication what the server has refused.`,
    };
  if (isAccessDenied(said)) {
    const remedy = isWrongPassword(said)
      ? 'Correct them'
      : 'Set primaryauth on all nodes, and primaryuser too unless it is the default user';
    return {
      advice: say`${source} authenticates to ${target} with its primaryuser and primaryauth. ${remedy}.`,
    };
  }
  if (hasOpenSlots(said))
    return {
      advice: orWithFlag(
        say`Use --engine migrate, or close the open slots first: ${advice`trib fix ${source.words}`}`,
        '--engine migrate',
      ),
    };
  if (lacksSlots(said))
    return { outcome: say`${source} does not own them any more. See ${advice`trib check ${source.words}`}.` };
  if (isLateHandOver(said)) return { passesWith: 'stall' };
  return disagreesAboutOwner(said) ? { passesWith: 'gossip' } : {};
}

/** The error if the operator's user may not run the migration commands. */
export function migrationDenied(
  ends: Ends,
  slots: readonly SlotRange[],
  said: string,
): AtomicMigrationFailed {
  const known = { advice: 'Grant your user the CLUSTER subcommands for slot migration.' };
  return reportedFailure(ends, slots, said, isAccessDenied(said) ? known : {});
}

/**
 * Throws an AtomicMigrationFailed if writes would be lost. The target keeps the database selected with which the
 * snapshot ended, but the source sends writes to database 0 without SELECT. Seen on Valkey 9.1.2 and in the source of
 * clusterFeedSlotExportJobs.
 */
export async function refuseOtherDatabases(ends: Ends, slots: readonly SlotRange[]): Promise<void> {
  const others = (await databasesOf(ends.source)).filter((database) => database !== 0);
  if (others.length === 0) return;
  const names = listOf('database', others);
  throw migrationFailure(
    ends,
    slots,
    `it has keys in ${names}, so writes to database 0 during the migration would be lost`,
    { code: 'unsafe', advice: withFlag('Use --engine migrate.', '--engine migrate') },
  );
}

/**
 * Throws an AtomicMigrationFailed unless the target is known to read the payloads of the source: Redis drops the keys
 * that it cannot read and takes their slots anyway. The preflight lets empty slots pass, but clients may write to
 * them, and a failover may have replaced an end since.
 */
export async function refuseOtherFormat(ends: Ends, slots: readonly SlotRange[]): Promise<void> {
  const [from, to] = [ends.sourceInfo, ends.targetInfo].map(brandedVersion);
  if (from === to || (await readsFormatOf(ends.source, ends.target))) return;
  throw migrationFailure(ends, slots, `${to} would drop keys of ${from} that it cannot read`, {
    code: 'unsafe',
    advice: remedyForFormat(formatAddress(ends.target.address), ends.sourceInfo, ends.targetInfo),
  });
}

/** Counters for causes that the message of a failed migration does not name. */
export interface Mishaps {
  /** Connections that the source closed because their output buffer exceeded the limit. */
  readonly overruns: number;
  /** Changes when an end refuses a command because it runs a script. */
  readonly busy: string;
}

export async function askMishaps({ source, target }: Ends): Promise<Mishaps> {
  const [stats, ...errors] = await Promise.all([
    source.info('stats'),
    source.info('errorstats'),
    target.info('errorstats'),
  ]);
  return {
    overruns: infoNumber(stats, 'client_output_buffer_limit_disconnections') ?? 0,
    busy: errors.map((info) => info.get('errorstat_BUSY')).join(),
  };
}

/** The error for a migration that failed by itself. `other`: the same migration as listed by the other node. */
export function explainFailure(
  ends: Ends,
  { message, state, slots }: SlotMigration,
  other: SlotMigration | undefined,
  before: Mishaps,
  after: Mishaps,
): AtomicMigrationFailed {
  const failure = (said: string, reporter?: Mention) =>
    reportedFailure(ends, slots, said, after.busy === before.busy ? {} : { passesWith: 'script' }, reporter);
  if (!hidesCause(message)) return failure(message === '' ? state : message);
  if (other !== undefined && other.message !== '' && !hidesCause(other.message))
    return failure(other.message, mention(ends.target.address));
  if (after.overruns === before.overruns) return failure(message);
  return migrationFailure(ends, slots, 'its output buffer for the target exceeded the limit', {
    advice: 'Increase client-output-buffer-limit for replicas, or move slots when clients write less.',
  });
}

export function stalledHandOver(ends: Ends, slots: readonly SlotRange[]): AtomicMigrationFailed {
  return migrationFailure(ends, slots, 'the target has stalled at the hand-over', { passesWith: 'stall' });
}
