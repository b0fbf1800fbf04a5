/** Gives keys on the target the state that they have on the source. One copier serves one round. */

import { type Command, ReplyError } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import type { StepContext } from '../context/context.ts';
import { BytesError } from '../core/bytes.ts';
import { Interrupted, TribError } from '../core/errors.ts';
import { outOfMemory } from '../guards/stops.ts';
import { fingerprintOf } from '../protocol/rdb/fingerprint.ts';
import { isExpiringHash } from '../protocol/rdb/objects.ts';
import { UnsupportedType } from '../protocol/rdb/older-formats.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { isOutOfMemory, isUnknownCommand } from '../protocol/text/server-replies.ts';
import type { Answer, DataSet } from '../transfer/live/data-set.ts';
import {
  accepted,
  keyGroupsOf,
  maxDumpBytes,
  readKeys,
  type SizedKey,
  sizesOf,
} from '../transfer/live/read-keys.ts';
import { nameOfKey } from '../transfer/live/scope.ts';
import {
  absent,
  bytesOf,
  type Entry,
  entryFor,
  groupByPlace,
  type KeyName,
} from '../transfer/write/entries.ts';
import { KeyWriter } from '../transfer/write/key-writer.ts';
import type { Write } from './effects.ts';
import { copyInParts } from './in-parts.ts';
import type { Obstacles } from './obstacles.ts';
import type { Edit } from './proof/edited-keys.ts';
import type { OwnCopies } from './proof/own-copies.ts';
import { askLevel, levelIn, type Queue } from './proof/queues.ts';
import { stateOf } from './proof/verdict.ts';
import { type Copy, type KeyReplay, largeKeyBytes } from './replay.ts';
import type { Series } from './series.ts';
import type { Target } from './target.ts';

export interface CopierParts {
  readonly source: DataSet;
  readonly target: Target;
  readonly large: KeyReplay;
  readonly obstacles: Obstacles;
  readonly copies: OwnCopies;
  readonly series: Series;
  /** Called between recording values and writing them. */
  readonly beforeWrite: () => void;
}

/** What is to be executed for a key on the target. */
interface Commands extends Omit<Edit, 'commands'> {
  readonly commands: readonly Command[];
}

interface Repeated extends Commands {
  readonly asksGroups: boolean;
}

const keysAtOnce = 1000;
/** A first copy can write millions in one round. */
const maxUncheckedQueues = 20_000;
/** This many commands fit into one read of the server, so no other client's write runs between them. */
const largeKeysAtOnce = 32;
/** A key whose copy takes longer than `slowCopyMs` gets at most a fifth of the time. */
const slowCopyMs = 50;
const restPerCopy = 4;

const tooLarge = 'The value exceeds proto-max-bulk-len or client-query-buffer-limit of the target';

export class Copier {
  readonly #parts: CopierParts;
  readonly #context: StepContext;
  readonly #writer: KeyWriter;
  /** Large keys that were copied too recently, with the monotonic time of that copy. */
  readonly deferred: (KeyName & { readonly copiedMs: number })[] = [];
  /** Written, but not yet checked for jobs that workers have taken. */
  #queues: Queue[] = [];
  #hasDropped = false;
  hasWritten = false;

  /** Without a pace in `context` nothing is deferred. */
  constructor(parts: CopierParts, context: StepContext) {
    const { source, target, obstacles } = parts;
    this.#parts = parts;
    this.#context = context;
    const onUnreadable = (entry: Entry, reply: string): void => {
      parts.copies.ledger.record(entry, stateOf(absent(entry)));
      obstacles.add(entry, `The target cannot read the value, perhaps for want of a module (${reply})`);
    };
    this.#writer = new KeyWriter(
      {
        router: target.data.router,
        toDb: target.data.chosenDb,
        payloadVersion: target.payloadVersion,
        replace: true,
        nowMs: () => source.nowMs,
        onUnreadable,
      },
      { ...context, pool: target.data.pool },
    );
  }

  get deleted(): number {
    return this.#writer.result.deleted;
  }

  /** For keys that the stream has named. `isOnlyDatabase`: as for `takeWrites`. Throws a TribError. */
  async update(
    names: readonly KeyName[],
    isOnlyDatabase: boolean,
    onProgress: (keys: number) => void,
  ): Promise<void> {
    const { source, large } = this.#parts;
    for await (const some of this.#paced(names)) {
      const left = await this.#repeatWrites(some, isOnlyDatabase);
      const keys = await sizesOf(
        source,
        left.filter((name) => !this.#defers(name)),
      );
      const isLarge = (key: SizedKey): boolean =>
        key.bytes === undefined ? large.lastCopy(key) !== undefined : key.bytes >= largeKeyBytes;
      await this.#copySmall(keys.filter((key) => !isLarge(key)));
      for (const keyGroup of keyGroupsOf(keys.filter(isLarge), largeKeysAtOnce))
        await this.#copyLarge(keyGroup);
      onProgress(some.length);
    }
  }

  /** For keys that a scan has found. Throws a TribError. */
  async copy(names: readonly KeyName[]): Promise<void> {
    for await (const some of this.#paced(names)) {
      const keys = await sizesOf(this.#parts.source, some);
      await this.#copySmall(keys.filter(({ bytes = 0 }) => bytes <= maxDumpBytes));
      for (const key of keys) if ((key.bytes ?? 0) > maxDumpBytes) await this.#copyLarge([key]);
    }
  }

  /** Queues values. Returns the keys that are too large for RESTORE. Throws a TribError, or Interrupted. */
  async write(entries: readonly Entry[]): Promise<SizedKey[]> {
    const { source, target, obstacles, copies } = this.#parts;
    const { nowMs } = source;
    const oversized: SizedKey[] = [];
    const writable: Entry[] = [];
    for (const given of entries) {
      obstacles.remove(given);
      if (given.db !== 0 && !(await target.hasDatabase(given.db))) {
        if (given.object !== undefined) obstacles.add(given, `The target has no database ${given.db}`);
        continue;
      }
      const entry = this.#converted(given, nowMs);
      const bytes = bytesOf(entry);
      if (bytes > target.maxPayloadBytes) oversized.push({ db: entry.db, key: entry.key, bytes });
      else writable.push(entry);
    }
    const queues = await copies.beforeWriting(writable);
    this.#parts.series.onCopy(writable);
    this.#beginWrite();
    for (const entry of writable)
      if (!this.#writer.add(target.inBestEncoding(entry))) await this.#writer.drain();
    for (const queue of queues) this.#queues.push(queue);
    if (this.#queues.length > maxUncheckedQueues) await this.finish();
    return oversized;
  }

  dropUnsent(): void {
    this.#hasDropped = true;
    this.#writer.dropUnsent();
  }

  /** Resolves when the masters of the target have everything. Throws a TribError. */
  async finish(): Promise<void> {
    const queues = this.#queues.splice(0);
    await this.#writer.finish();
    await this.#parts.copies.afterWriting(queues, !this.#hasDropped);
  }

  async *#paced(names: readonly KeyName[]): AsyncGenerator<KeyName[], void> {
    const { pace, signal } = this.#context;
    for (let at = 0; at < names.length;) {
      const isLimited = pace !== undefined && pace.limits.keysPerSecond !== null;
      const some = names.slice(at, at + Math.min(keysAtOnce, pace?.keysPerRequest ?? keysAtOnce));
      at += some.length;
      await pace?.pass(some.length, signal);
      yield some;
      if (isLimited) await this.finish();
    }
  }

  #beginWrite(): void {
    if (this.#context.signal.aborted) throw new Interrupted();
    this.hasWritten = true;
    this.#parts.beforeWrite();
  }

  /** A key that the target cannot hold is deleted there, so that no outdated value stays. */
  #converted(entry: Entry, nowMs: number): Entry {
    try {
      return entryFor(this.#parts.target.payloadVersion, entry, nowMs);
    } catch (error) {
      if (!(error instanceof BytesError)) throw error;
      const reason =
        error instanceof UnsupportedType
          ? `The target does not support ${error.message}, which need ${error.supportedBy}`
          : `trib cannot convert the value (${error.message})`;
      this.#parts.obstacles.add(entry, reason);
      return absent(entry);
    }
  }

  #defers(name: KeyName): boolean {
    const last = this.#parts.large.lastCopy(name);
    if (last === undefined || this.#context.pace === undefined) return false;
    const tookMs = last.endMs - last.startMs;
    if (tookMs < slowCopyMs || this.#context.clock.monotonicMs() > last.endMs + restPerCopy * tookMs)
      return false;
    this.deferred.push({ ...name, copiedMs: last.startMs });
    return true;
  }

  async #copySmall(keys: readonly SizedKey[]): Promise<void> {
    const { source, large } = this.#parts;
    for (const keyGroup of keyGroupsOf(keys)) {
      const entries = await readKeys(source, keyGroup);
      for (const entry of entries) {
        // Where MEMORY USAGE is denied, this is the only way to learn that a key is large.
        if (bytesOf(entry) >= largeKeyBytes) large.begin(entry, 0);
        else large.forget(entry);
      }
      for (const key of await this.write(entries)) await this.#copyLarge([key], true);
    }
  }

  /** A key above `maxDumpBytes` comes alone. */
  async #copyLarge(keys: readonly SizedKey[], isOversized = false): Promise<void> {
    const { source, target, large, obstacles } = this.#parts;
    const { clock } = this.#context;
    const [first] = keys as [SizedKey];
    const { bytes = 0 } = first;
    // A key that keeps changing needs DUMP: only an atomic copy shows which later writes must be replayed.
    const maxBytes = large.lastCopy(first)?.isTorn === true ? target.maxPayloadBytes : maxDumpBytes;
    await this.finish();
    for (const key of keys) large.begin(key, clock.monotonicMs());
    if (isOversized || bytes > Math.max(maxDumpBytes, maxBytes)) {
      obstacles.remove(first);
      const copy = (await target.hasDatabase(first.db)) ? await this.#copyInParts(first) : undefined;
      if (copy === undefined && isOversized && !obstacles.has(first)) obstacles.add(first, tooLarge);
      if (copy !== undefined || obstacles.has(first)) return large.end(first, copy, clock.monotonicMs());
    }
    const entries = await readKeys(source, keys);
    const oversized = await this.write(entries);
    await this.finish();
    for (const { db, key, moment, expireAtMs, object } of entries) {
      const hasExpiringFields = object !== undefined && isExpiringHash(object.type);
      const changesAtMs = hasExpiringFields ? fingerprintOf(object).changesAtMs : undefined;
      // The effect of a write on an unknown type is unknown too.
      const copy =
        obstacles.has({ db, key }) || object?.version !== undefined
          ? undefined
          : { moment, expireAtMs, hasExpiringFields, changesAtMs };
      large.end({ db, key }, copy, clock.monotonicMs());
    }
    for (const key of oversized) await this.#copyLarge([key], true);
  }

  async #copyInParts(name: SizedKey): Promise<Copy | undefined> {
    const { source, target, obstacles, copies } = this.#parts;
    const { pace, signal, emit } = this.#context;
    let type: Queue['type'] | undefined;
    let length = 0;
    let hasExpiringFields = false;
    const write = async (commands: readonly Command[]): Promise<void> => {
      await pace?.untilContinued(signal);
      if (commands.flat().some((arg) => Buffer.isBuffer(arg) && arg.length > target.maxPayloadBytes))
        throw new TribError('unsafe', tooLarge);
      hasExpiringFields ||= commands.some(([command]) => command === 'HPEXPIREAT');
      const edit = { ...name, commands, mayExpire: true, hasExpiringFields };
      const [answer] = (await this.#execute([edit])) as [Answer];
      const { message = '' } = answer.replies.find((reply) => reply instanceof ReplyError) ?? {};
      if (isOutOfMemory(message))
        throw outOfMemory(answer.moment.address, `it refused the key ${nameOfKey(name)}.`);
      if (isUnknownCommand(message))
        throw new TribError('unsafe', `The target lacks the command ${commands.at(-1)?.[0]}`);
      accepted(answer, ...commands.map(([command]) => String(command)));
      const [first = []] = commands;
      if (first[0] === 'RPUSH') [type, length] = ['list', length + first.length - 2];
      if (first[0] === 'ZADD') [type, length] = ['zset', length + Number(answer.replies[0])];
    };
    try {
      const copy = await copyInParts(source, name, write);
      if (copy === undefined) return undefined;
      emit({ type: 'keys-written', target: this.#ownerOf(name).address, keys: 1 });
      const { expireAtMs } = copy;
      if (type) await copies.afterWriting([{ ...name, type, level: String(length), expireAtMs }], true);
      return copy;
    } catch (error) {
      if (!(error instanceof TribError) || error.code !== 'unsafe') throw error;
      await this.write([absent(name)]);
      obstacles.add(name, error.message);
      return undefined;
    }
  }

  /** Returns the keys that have to be copied. */
  async #repeatWrites(names: readonly KeyName[], isOnlyDatabase: boolean): Promise<KeyName[]> {
    const { source, target, large } = this.#parts;
    const nowMs = Math.max(source.nowMs, target.data.nowMs);
    const fits = ({ args }: Write): boolean =>
      args.reduce((sum, { length }) => sum + length, 0) <= target.maxPayloadBytes;
    const left: KeyName[] = [];
    const repeated: Repeated[] = [];
    for (const name of names) {
      const writes = large.takeWrites(name, isOnlyDatabase, nowMs);
      if (writes?.every(fits)) {
        for (const write of writes.slice(-1)) source.onRead(write);
        const { expireAtMs, hasExpiringFields = false } = large.lastCopy(name)?.copy ?? {};
        const mayExpire = expireAtMs !== -1;
        repeated.push({ ...name, mayExpire, hasExpiringFields, ...commandsToRepeat(name.key, writes) });
      } else left.push(name);
    }
    for (const [, group] of groupByPlace(repeated, (name) => this.#ownerOf(name)))
      left.push(...(await this.#repeat(group)));
    for (const name of left) large.end(name, undefined);
    return left;
  }

  /** For keys of one master and database. Returns those that have to be copied. */
  async #repeat(group: readonly Repeated[]): Promise<KeyName[]> {
    const answers = await this.#execute(group);
    const failed: KeyName[] = [];
    const streams: Queue[] = [];
    for (const [index, { db, key, asksGroups }] of group.entries()) {
      const replies = [...(answers[index] as Answer).replies];
      const level = asksGroups ? levelIn(replies.shift()) : '';
      // Clients can block on a key that the writes have emptied, so its next value is written whole.
      const exists = replies[0] === 1 && replies.at(-1) === 1;
      if (!exists || replies.some((reply) => reply instanceof ReplyError)) failed.push({ db, key });
      else if (level !== '') streams.push({ db, key, type: 'stream', level, expireAtMs: -1 });
    }
    await this.#parts.copies.afterWriting(streams, true);
    return failed;
  }

  #ownerOf({ key }: KeyName): Peer {
    return this.#parts.target.data.router.of(keySlot(key)) as Peer;
  }

  /** For keys of one master and database. */
  async #execute(requests: readonly Commands[]): Promise<Answer[]> {
    const isEdit = ([name]: Command): boolean => !/^(exists|unlink|xinfo)$/i.test(String(name));
    await this.#parts.copies.beforeEditing(
      requests.map((request) => ({ ...request, commands: request.commands.filter(isEdit).length })),
    );
    this.#beginWrite();
    const first = requests[0] as KeyName;
    const transmit = (): Promise<Answer[]> =>
      this.#parts.target.data.ask(requests, (_, { commands }) => commands, true);
    const batch = { database: first.db, keys: requests.map(({ key }) => key) };
    return this.#context.guards.of(this.#ownerOf(first)).send(batch, this.#context, transmit);
  }
}

/** Puts EXISTS around the writes. XADD can wake a consumer, so the groups of its stream are read first. */
function commandsToRepeat(key: string, writes: readonly Write[]): Pick<Repeated, 'commands' | 'asksGroups'> {
  const bytes = Buffer.from(key, 'latin1');
  const asksGroups = writes.some(({ args }) => args[0] === 'xadd');
  const commands: Command[] = [
    ...(asksGroups ? [[...askLevel.stream, bytes]] : []),
    ['EXISTS', bytes],
    ...writes.map(({ args }) => args.map((arg) => Buffer.from(arg, 'latin1'))),
    ['EXISTS', bytes],
  ];
  return { commands, asksGroups };
}
