/** Asks the source of a move for the sizes of keys: bytes of memory, as reported by MEMORY USAGE. */
import { type Command, ifFailed, isBarred, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { StepContext } from '../../context/context.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { crashesAtExpiry } from '../../protocol/text/server-bugs.ts';
import { isUnknownCommand } from '../../protocol/text/server-replies.ts';
import { sizeQuestion } from '../../survey/key-samples.ts';

/** A key can grow during a move, so no size counts for longer than this. */
export const freshMs = 1000;

/** The node whose keys are checked. */
export interface GuardedSource {
  readonly source: NodeClient;
  /** Connection to the source for size queries. */
  readonly stream: NodeClient;
  /** True if the source imports the slots, so that it needs ASKING. */
  readonly sourceImports?: boolean;
}

export class KeySizes {
  readonly #stream: NodeClient;
  readonly #imports: boolean;
  readonly #usesScript: boolean;
  readonly #context: Pick<StepContext, 'pace' | 'clock'>;
  readonly #onDenied: (command: string) => void;
  /** Sizes of keys of database 0, by their names in latin1. */
  #ahead: { readonly atMs: number; readonly sizes: ReadonlyMap<string, number> } | undefined;

  constructor(
    { stream, sourceImports = false }: GuardedSource,
    info: InfoFields,
    context: Pick<StepContext, 'pace' | 'clock'>,
    onDenied: (command: string) => void,
  ) {
    this.#stream = stream;
    this.#imports = sourceImports;
    this.#usesScript = crashesAtExpiry(info);
    this.#context = context;
    this.#onDenied = onDenied;
  }

  /** 0 for deleted keys and if the server does not report sizes; MIGRATE handles these. */
  async ask(keys: readonly Buffer[], database: number): Promise<number[]> {
    if (keys.length === 0) return [];
    if (this.#usesScript) this.#context.pace?.throttle.noteOwn(this.#stream, ['EVAL_RO']);
    const asking: Command[] = this.#imports ? [['ASKING']] : [];
    const replies = await this.#stream.in(database).pipeline(
      keys.flatMap((key): Command[] => [...asking, sizeQuestion(key, this.#usesScript)]),
      { repeatable: true },
    );
    const sizes = this.#imports ? replies.filter((_, index) => index % 2 === 1) : replies;
    if (sizes.some((size) => size instanceof ReplyError && isUnknownCommand(size.message)))
      return this.#serializedSizesOf(keys, database);
    if (sizes.some(isBarred)) this.#onDenied(this.#usesScript ? 'EVAL_RO' : 'MEMORY USAGE');
    return sizes.map((size) => (size instanceof ReplyError ? 0 : Number(size ?? 0)));
  }

  /** Keeps the sizes of these keys of database 0 for `recall`. After a failure it keeps none. */
  async askAhead(keys: readonly Buffer[]): Promise<void> {
    const atMs = this.#context.clock.monotonicMs();
    const sizes = await this.ask(keys, 0).catch(ifFailed([]));
    this.#ahead = {
      atMs,
      sizes: new Map(sizes.map((bytes, index) => [keys[index]?.latin1Slice() ?? '', bytes])),
    };
  }

  /** Undefined unless all sizes are known and fresh. */
  recall(keys: readonly Buffer[], database: number): number[] | undefined {
    const ahead = this.#ahead;
    if (database !== 0 || ahead === undefined || this.#context.clock.monotonicMs() - ahead.atMs > freshMs)
      return undefined;
    const sizes = keys.flatMap((key) => ahead.sizes.get(key.latin1Slice()) ?? []);
    return sizes.length === keys.length ? sizes : undefined;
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
