/**
 * Watches a target whose atomic import drops the writes that it refuses, and takes the slots anyway. The server counts
 * each of them in unexpected_error_replies.
 */

import { withFlag } from '../../core/advice.ts';
import { say } from '../../core/text.ts';
import { KeysDropped } from '../../guards/stops.ts';
import { type SlotRange, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type InfoFields, infoNumber, parseInfo } from '../../protocol/text/info.ts';
import { hasBug } from '../../protocol/text/releases.ts';
import { needsReplicasToWrite, versionOf } from '../../protocol/text/server-replies.ts';
import type { Ends } from '../ends.ts';
import { type AtomicMigrationFailed, migrationFailure } from './failure.ts';

export class ImportErrors {
  readonly #ends: Ends;
  readonly #isAffected: boolean;
  /** The counter at the last check; undefined before the first. */
  #count: number | undefined;
  #refused = 0;

  constructor(ends: Ends) {
    this.#ends = ends;
    this.#isAffected = hasBug(versionOf(ends.targetInfo), 'drops-refused-imports');
  }

  /** The reason why the migration must not start, or must be cancelled. Throws a TribError. */
  async check(slots: readonly SlotRange[]): Promise<AtomicMigrationFailed | undefined> {
    if (!this.#isAffected) return undefined;
    const info = await this.#ask();
    const target = mention(this.#ends.target.address);
    if (this.#refused > 0)
      return migrationFailure(this.#ends, slots, say`${target} refused ${this.#refused} of its writes`, {
        advice: say`See the log of ${target}.`,
      });
    if (!needsReplicasToWrite(info)) return undefined;
    const reason = say`${target} has min-replicas-to-write, and would drop the keys if it lost a replica`;
    return migrationFailure(this.#ends, slots, reason, {
      code: 'unsafe',
      advice: withFlag('Use --engine migrate.', '--engine migrate'),
    });
  }

  /** After a complete migration. Throws a KeysDropped if the target has refused writes, or another TribError. */
  async refuseDroppedWrites(slots: readonly SlotRange[]): Promise<void> {
    if (!this.#isAffected) return;
    await this.#ask();
    if (this.#refused === 0) return;
    const { address } = this.#ends.target;
    throw new KeysDropped(
      address,
      say`${mention(address)} refused ${this.#refused} writes of the atomic migration, and took slots ${slotList(slots)} without them.`,
    );
  }

  async #ask(): Promise<InfoFields> {
    const reply = await this.#ends.target.callOrFail(['INFO', 'stats', 'replication'], { repeatable: true });
    const info = parseInfo(String(reply));
    const count = infoNumber(info, 'unexpected_error_replies') ?? 0;
    // CONFIG RESETSTAT sets the counter back.
    this.#refused += count < (this.#count ?? 0) ? count : count - (this.#count ?? count);
    this.#count = count;
    return info;
  }
}
