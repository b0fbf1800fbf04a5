/**
 * Protects masters from large keys: MIGRATE blocks its master while a value is serialized, sent and restored. A key
 * that is too large for the allowed pause is sent alone or skipped, as the operator chooses. A key that would block
 * the master long enough to cause a failover is never sent. Sizes are bytes of memory as reported by MEMORY USAGE.
 *
 * Querying the size of every key would cost a fifth of the speed with small values. So all sizes are queried only if
 * the operator wants large keys skipped, if all data together could contain a key that must not be sent, or if a
 * sample of keys does not account for the data, which indicates large keys.
 */
import { type Command, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { StepContext } from '../../context/context.ts';
import type { Pace } from '../../context/throttle/pace.ts';
import type { BigKeys, MoveOptions } from '../../plan/plan.ts';
import { type DatabaseKeys, infoDatabases, infoNumber, parseInfo } from '../../protocol/text/info.ts';
import { crashesAtExpiry } from '../../protocol/text/server-bugs.ts';
import { isUnknownCommand } from '../../protocol/text/server-replies.ts';
import { askNodeTimeoutMs } from '../../survey/ask-settings.ts';
import { sampleDatabase, sizeQuestion } from '../../survey/key-samples.ts';

/** Measured with a hash of 58 MB: 1.8 s. Strings are faster. */
const bytesPerMs = 32_000;

const sampleKeys = 200;
/** Bytes per key that MEMORY USAGE counts but INFO does not count as data: hash table entries. */
const overheadBytes = 56;
/** Share of the data that a sample may leave unexplained. */
const openShare = 0.25;
/** Data and buffers that a node reports without having any keys. */
const ownBytes = 1_000_000;
/** A MIGRATE of several keys that exceeds the pause by this factor contained a large key. */
const largeKeyFactor = 4;

/** Keys for the next MIGRATE, and the key after them if it must stay. */
export interface Portion {
  readonly now: readonly Buffer[];
  readonly stays: StayingKey | undefined;
  /** How long the target may take to restore them, if their sizes are known. */
  readonly neededMs?: number;
}

export interface StayingKey {
  readonly key: Buffer;
  readonly why: 'too large' | 'skipped';
}

export type MoveLimits = Pick<StepContext, 'moveOptions' | 'pace'>;

/** The node whose keys are checked. */
export interface GuardedSource {
  readonly source: NodeClient;
  /** Connection to the source for size queries. */
  readonly stream: NodeClient;
  /** True if the source imports the slots, so that it needs ASKING. */
  readonly sourceImports?: boolean;
}

export class SizeGuard {
  readonly nodeTimeoutMs: number;
  readonly #stream: NodeClient;
  /** Contains the longest pause, which may change. */
  readonly #limits: Pick<MoveOptions, 'maxPauseMs'>;
  readonly #neverBytes: number;
  readonly #policy: BigKeys;
  readonly #imports: boolean;
  readonly #pace: Pace | undefined;
  readonly #usesScript: boolean;
  #asks: boolean;

  private constructor(
    { stream, sourceImports = false }: GuardedSource,
    { moveOptions, pace }: MoveLimits,
    nodeTimeoutMs: number,
    dataBytes: number,
    usesScript: boolean,
  ) {
    this.nodeTimeoutMs = nodeTimeoutMs;
    this.#stream = stream;
    this.#imports = sourceImports;
    this.#limits = pace ?? moveOptions;
    this.#pace = pace;
    this.#usesScript = usesScript;
    this.#policy = moveOptions.bigKeys;
    this.#neverBytes = (nodeTimeoutMs / 2) * bytesPerMs;
    this.#asks = moveOptions.bigKeys !== 'alone' || dataBytes > this.#neverBytes;
  }

  /** `judge`: node whose timeout applies if the source is not in a cluster. */
  static async of(
    guarded: GuardedSource,
    limits: MoveLimits,
    judge: NodeClient = guarded.source,
  ): Promise<SizeGuard> {
    const { source } = guarded;
    const [[text], nodeTimeoutMs] = await Promise.all([
      source.pipeline([['INFO']], { repeatable: true }),
      askNodeTimeoutMs(judge),
    ]);
    const info = parseInfo(String(text));
    // Redis before 4.0 does not report the data separately.
    const dataBytes = infoNumber(info, 'used_memory_dataset') ?? infoNumber(info, 'used_memory') ?? 0;
    const guard = new SizeGuard(guarded, limits, nodeTimeoutMs, dataBytes, crashesAtExpiry(info));
    await guard.#checkSample(source, dataBytes, infoDatabases(info));
    return guard;
  }

  get #pauseBytes(): number {
    return this.#limits.maxPauseMs * bytesPerMs;
  }

  /** Queries all sizes from now on if a sample of keys does not account for the data. */
  async #checkSample(
    source: NodeClient,
    dataBytes: number,
    databases: readonly DatabaseKeys[],
  ): Promise<void> {
    if (this.#asks || dataBytes <= this.#pauseBytes) return;
    let accountedBytes = 0;
    for (const counted of databases) {
      this.#pace?.throttle.noteOwn(source, ['SCAN']);
      const sample = await sampleDatabase(source, counted, sampleKeys);
      const sizes = await this.#sizesOf(sample.keys, counted.database);
      const known = sizes.filter((bytes) => bytes > 0);
      if (known.some((bytes) => bytes > this.#pauseBytes)) this.#asks = true;
      const mean = known.reduce((sum, bytes) => sum + bytes - overheadBytes, 0) / Math.max(1, known.length);
      accountedBytes += mean * counted.keys;
    }
    const openBytes = dataBytes - accountedBytes;
    if (databases.length > 0 && openBytes > Math.max(ownBytes, this.#pauseBytes, dataBytes * openShare))
      this.#asks = true;
  }

  /** Records that a MIGRATE of `keys` keys took the source `tookMs`. */
  learn(keys: number, tookMs: number): void {
    if (keys > 1 && tookMs > this.#limits.maxPauseMs * largeKeyFactor) this.askSizes();
  }

  askSizes(): void {
    this.#asks = true;
  }

  /** The first keys, as many as one MIGRATE should take, up to one that must stay. */
  async fit(keys: readonly Buffer[], database = 0): Promise<Portion> {
    if (!this.#asks) return { now: keys, stays: undefined };
    const sizes = await this.#sizesOf(keys, database);
    const now: Buffer[] = [];
    let sum = 0;
    for (const [index, key] of keys.entries()) {
      const bytes = sizes[index] ?? 0;
      const why = this.#whyStays(bytes);
      if (why !== undefined) return { now, stays: { key, why } };
      if (now.length > 0 && sum + bytes > this.#pauseBytes) break;
      now.push(key);
      sum += bytes;
    }
    return { now, stays: undefined, neededMs: (largeKeyFactor * sum) / bytesPerMs };
  }

  /** Keys that are too large for the allowed pause. */
  async tooBig(keys: readonly Buffer[], database: number): Promise<Buffer[]> {
    const sizes = await this.#sizesOf(keys, database);
    return keys.filter((_, index) => (sizes[index] ?? 0) > this.#pauseBytes);
  }

  #whyStays(bytes: number): StayingKey['why'] | undefined {
    if (bytes > this.#neverBytes) return 'too large';
    return bytes > this.#pauseBytes && this.#policy !== 'alone' ? 'skipped' : undefined;
  }

  /** 0 for deleted keys and if the server does not report sizes; MIGRATE handles these. */
  async #sizesOf(keys: readonly Buffer[], database: number): Promise<number[]> {
    if (this.#usesScript) this.#pace?.throttle.noteOwn(this.#stream, ['EVAL_RO']);
    const asking: Command[] = this.#imports ? [['ASKING']] : [];
    const replies = await this.#stream.in(database).pipeline(
      keys.flatMap((key): Command[] => [...asking, sizeQuestion(key, this.#usesScript)]),
      { repeatable: true },
    );
    const sizes = this.#imports ? replies.filter((_, index) => index % 2 === 1) : replies;
    if (sizes.some((size) => size instanceof ReplyError && isUnknownCommand(size.message)))
      return this.#serializedSizesOf(keys, database);
    return sizes.map((size) => (size instanceof ReplyError ? 0 : Number(size ?? 0)));
  }

  /** For Redis before 4.0, which lacks MEMORY USAGE: the bytes that MIGRATE would send. */
  async #serializedSizesOf(keys: readonly Buffer[], database: number): Promise<number[]> {
    const replies = await this.#stream.in(database).pipeline(
      keys.map((key) => ['DEBUG', 'OBJECT', key]),
      { repeatable: true },
    );
    return replies.map((reply) => Number(/serializedlength:(\d+)/.exec(String(reply))?.[1] ?? 0));
  }
}
