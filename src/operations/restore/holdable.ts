/**
 * Checks before a restore whether the cluster can hold the keys of a file: their databases, types and modules.
 * Reports the keys that it cannot hold with the reason.
 */

import type { ClientPool } from '../../client/pool.ts';
import type { ClusterNode } from '../../cluster/model/topology.ts';
import { adviceKey, distinctAdvice, nothingChanged, type Remedy, withFlag } from '../../core/advice.ts';
import { ByteReader, BytesError } from '../../core/bytes.ts';
import type { Clock } from '../../core/clock.ts';
import { listOf } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { escapeKey } from '../../core/escape.ts';
import { keyLines } from '../../core/key-lines.ts';
import { detail, joinText, say, type Text } from '../../core/text.ts';
import { limitsOfUnknown, moduleOfType } from '../../protocol/modules/known.ts';
import { readModuleName } from '../../protocol/rdb/modules.ts';
import { MODULE_VALUE } from '../../protocol/rdb/objects.ts';
import { objectFor, UnsupportedType } from '../../protocol/rdb/older-formats.ts';
import type { RdbKey } from '../../protocol/rdb/scanner.ts';
import { hasFunctions } from '../../protocol/text/server-replies.ts';
import { lackingDatabases, targetWithDatabases } from '../../survey/databases.ts';
import { commonPayloadVersion, formatsOf, type ServerFormat } from '../../transfer/readable/masters.ts';
import { askReadsValue } from '../../transfer/readable/module-probe.ts';
import { earliestClock, type ServerClock } from '../../transfer/server-clock.ts';

interface Obstacle {
  /** Follows "cannot be restored: ". */
  readonly reason: Text;
  readonly hint: string | Remedy;
}

/** Keys affected by an obstacle, with the names of the first ones. */
interface Concerned extends Obstacle {
  readonly names: string[];
  keys: number;
}

type Master = Pick<ClusterNode, 'id' | 'address' | 'slots'>;

/** Length of a module type ID with its encoding version: 64 bits and a length byte. */
const MODULE_ID_BYTES = 9;
const maxNames = 20;

export class Holdable {
  readonly #pool: ClientPool;
  readonly #clock: ServerClock;
  readonly #formats: readonly ServerFormat<Master>[];
  readonly #payloadVersion: number;
  readonly #found = new Map<string, Concerned>();
  readonly #unknownTypes = new Set<string>();
  /** Results by database number or module type ID. */
  readonly #asked = new Map<number | string, Promise<Obstacle | undefined>>();

  private constructor(pool: ClientPool, clock: ServerClock, formats: readonly ServerFormat<Master>[]) {
    this.#pool = pool;
    this.#clock = clock;
    this.#formats = formats;
    this.#payloadVersion = commonPayloadVersion(formats);
  }

  /** Throws a TribError. */
  static async in(masters: readonly Master[], pool: ClientPool, clock: Clock): Promise<Holdable> {
    const serverClock = await earliestClock(
      masters.map((master) => pool.at(master)),
      clock,
    );
    return new Holdable(pool, serverClock, await formatsOf(pool, masters));
  }

  /** Returns a promise only if a node must be queried. This is rare, and there are many keys. */
  check(key: RdbKey): Promise<void> | undefined {
    const nowMs = this.#clock.nowMs();
    if (key.expireAtMs !== -1 && key.expireAtMs <= nowMs) return undefined;
    if (key.db === 0 && key.object.type !== MODULE_VALUE) {
      this.#note(key, this.#obstacleOfType(key, nowMs));
      return undefined;
    }
    return this.#ask(key, nowMs);
  }

  /** About the keys that were checked. */
  get warnings(): string[] {
    const types = [...this.#unknownTypes].sort();
    return types.length === 0 ? [] : [limitsOfUnknown(listOf('module type', types))];
  }

  checkFunctions(functions: readonly string[]): void {
    const older = this.#formats.find(({ payloadVersion }) => !hasFunctions(payloadVersion));
    if (functions.length === 0 || older === undefined) return;
    throw new TribError(
      'unsafe',
      say`The backup has function libraries, which ${older.name} does not support.`,
      {
        reason: 'incompatible',
        hint: withFlag('To restore without them, add --no-functions.', '--no-functions'),
      },
    );
  }

  /** Throws a TribError ("unsafe") that lists the obstacles. */
  refuse(): void {
    if (this.#found.size === 0) return;
    const keys = [...this.#found.values()].reduce((sum, concerned) => sum + concerned.keys, 0);
    const lines = [...this.#found.values()].flatMap((concerned) => [
      detail(say`${concerned.reason}:`),
      ...keyLines(concerned.names, concerned.keys),
    ]);
    const hints = distinctAdvice(Array.from(this.#found.values(), ({ hint }) => hint));
    const target = this.#pool.options.standalone ? 'server' : 'cluster';
    throw new TribError(
      'unsafe',
      joinText([`This ${target} cannot hold ${keys} of the keys. ${nothingChanged}`, ...lines]),
      { reason: 'incompatible', hint: hints },
    );
  }

  #note({ key }: RdbKey, obstacle: Obstacle | undefined): void {
    if (obstacle === undefined) return;
    const { reason, hint } = obstacle;
    const concerned = this.#found.getOrInsertComputed(adviceKey(reason), () => ({
      reason,
      hint,
      names: [],
      keys: 0,
    }));
    if (concerned.names.length < maxNames) concerned.names.push(escapeKey(key));
    concerned.keys++;
  }

  #obstacleOfType({ object }: RdbKey, nowMs: number): Obstacle | undefined {
    try {
      objectFor(this.#payloadVersion, object, nowMs);
      return undefined;
    } catch (error) {
      if (!(error instanceof BytesError)) throw error;
      const oldest = this.#formats.find(({ payloadVersion }) => payloadVersion === this.#payloadVersion);
      if (!(error instanceof UnsupportedType))
        return { reason: `Malformed (${error.message})`, hint: 'Take another backup.' };
      return {
        reason: say`${oldest?.name ?? 'A master'} does not support ${error.message}`,
        hint: `Restore them into ${error.supportedBy}.`,
      };
    }
  }

  async #ask(key: RdbKey, nowMs: number): Promise<void> {
    const { db, object } = key;
    const ofDatabase =
      db === 0 ? undefined : await this.#asked.getOrInsertComputed(db, () => this.#obstacleOfDatabase(db));
    if (ofDatabase !== undefined) return this.#note(key, ofDatabase);
    if (object.type !== MODULE_VALUE) return this.#note(key, this.#obstacleOfType(key, nowMs));
    const id = object.body.latin1Slice(0, MODULE_ID_BYTES);
    this.#note(key, await this.#asked.getOrInsertComputed(id, () => this.#obstacleOfModule(key)));
  }

  async #obstacleOfDatabase(db: number): Promise<Obstacle | undefined> {
    for (const { node, name } of this.#formats) {
      if ((await lackingDatabases(this.#pool.at(node), [db])).length === 0) continue;
      return {
        reason: say`${name} does not have database ${db}`,
        hint: withFlag(
          `To restore only database 0, add --only-db0; to restore another one into database 0, add --from-db N. Otherwise restore to ${targetWithDatabases(this.#pool)}.`,
          '--only-db0',
          '--from-db',
        ),
      };
    }
    return undefined;
  }

  async #obstacleOfModule({ object }: RdbKey): Promise<Obstacle | undefined> {
    const type = readModuleName(new ByteReader(object.body));
    if (moduleOfType(type) === undefined) this.#unknownTypes.add(type);
    for (const { node, name, payloadVersion } of this.#formats) {
      const { slots } = node;
      if ((await askReadsValue(this.#pool.at(node), { slots, payloadVersion }, object)) !== false) continue;
      return {
        reason: say`${name} does not have the type ${type}, which comes with a module, or has an older version of it`,
        hint: 'Load the module into every master, in the same or a newer version, or restore into a cluster that has it.',
      };
    }
    return undefined;
  }
}
