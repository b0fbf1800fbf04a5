/**
 * Parses replies with redis-parser, and refuses those above the limits. It checks the incomplete reply once after each
 * read, so the limits cost nothing per byte.
 */

import RedisParser from 'redis-parser';
import { TribError } from '../core/errors.ts';
import { enforce, limits, OverLimit } from '../core/limits.ts';
import { say } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { type Reply, ReplyError } from './command.ts';

/** The output of redis-parser. Errors inside arrays, as in replies of EXEC, have a class of the parser. */
type Parsed = Buffer | number | string | null | Error | Parsed[];

/** The fields in which redis-parser keeps an incomplete reply. It has no limits of its own. */
interface Incomplete {
  /** The bytes from `offset` on are an incomplete line, unless a string is incomplete. */
  readonly buffer: Buffer | null;
  readonly offset: number;
  /** The bytes that an incomplete string needs, or 0, and how many of them have arrived. */
  readonly bigStrSize: number;
  readonly totalChunkSize: number;
  /** The incomplete arrays, each with its announced length. */
  readonly arrayCache: readonly (readonly unknown[])[];
}

interface ParserOptions {
  readonly address: Address;
  /** An integer that a number cannot hold exactly arrives as its digits. */
  readonly exactIntegers?: boolean | undefined;
  readonly onReply: (reply: Reply) => void;
  /** Gets the error for bytes that are no reply or exceed a limit. The connection cannot be used afterwards. */
  readonly onFailure: (error: TribError) => void;
}

export class ReplyParser {
  readonly #options: ParserOptions;
  readonly #parser: RedisParser;
  /** The bytes of the reads since the last complete reply. */
  #replyBytes = 0;
  /** When the first byte of an incomplete line arrived. */
  #lineSinceMs = 0;

  constructor(options: ParserOptions) {
    this.#options = options;
    const onReply = (reply: Parsed): void => {
      this.#replyBytes = 0;
      options.onReply(converted(reply, 1));
    };
    this.#parser = new RedisParser({
      returnBuffers: true,
      stringNumbers: options.exactIntegers === true,
      returnReply: onReply,
      returnError: onReply,
      returnFatalError: () => this.#fail(''),
    });
  }

  /** `arrivedMs` is the monotonic time of the read. */
  feed(bytes: Buffer, arrivedMs: number): void {
    try {
      this.#replyBytes += bytes.length;
      this.#parser.execute(bytes);
      this.#checkIncomplete(bytes.length, arrivedMs);
    } catch (error) {
      if (error instanceof OverLimit) this.#fail(`: ${error.message}`);
      // The parser has overflowed the stack, or has asked for an array that V8 cannot have.
      else if (error instanceof RangeError)
        this.#fail(`: a reply has at most ${limits.replyDepth.text} and ${limits.replyElements.text}`);
      else throw error;
    }
  }

  #checkIncomplete(readBytes: number, arrivedMs: number): void {
    const { buffer, offset, bigStrSize, totalChunkSize, arrayCache } = this.#parser as unknown as Incomplete;
    if (buffer === null) return;
    enforce(limits.replyDepth, arrayCache.length);
    for (const { length } of arrayCache) enforce(limits.replyElements, length);
    enforce(limits.reply, this.#replyBytes + Math.max(0, bigStrSize - totalChunkSize));
    // Strings and arrays announce their size, so they may arrive slowly. A line could go on for ever.
    const lineBytes = bigStrSize === 0 ? buffer.length - offset : 0;
    if (lineBytes <= readBytes) this.#lineSinceMs = arrivedMs;
    enforce(limits.replyLine, lineBytes);
    enforce(limits.replyLineSeconds, (arrivedMs - this.#lineSinceMs) / 1000);
  }

  #fail(detail: string): void {
    const node = formatAddress(this.#options.address);
    this.#options.onFailure(
      new TribError('failed', say`${mention(node)} did not reply with the Redis protocol${detail}.`, {
        node,
        hint: 'Is this the client port of the node? Its bus port is usually 10000 higher.',
      }),
    );
  }
}

function converted(reply: Parsed, depth: number): Reply {
  if (typeof reply === 'number' || reply instanceof Uint8Array) return reply;
  if (typeof reply === 'string')
    return Number.isSafeInteger(Number(reply)) ? Number(reply) : Buffer.from(reply);
  if (!Array.isArray(reply)) return reply instanceof Error ? new ReplyError(reply.message) : reply;
  enforce(limits.replyDepth, depth);
  return reply.map((element) => converted(element, depth + 1));
}
