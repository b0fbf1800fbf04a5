/** Compares the replies of two servers, and ignores differences in order, time and random choice. */

import { replyEnd } from '../clients/raw-reply.ts';

/** A script that executes the command in its arguments. */
export const CALL_SCRIPT = 'return redis.call(unpack(ARGV))';

const unordered = new Set([
  'keys',
  'smembers',
  'sinter',
  'sunion',
  'sdiff',
  'hgetall',
  'hkeys',
  'hvals',
  'spop',
]);
const scans = new Set(['scan', 'sscan', 'hscan', 'zscan']);
const random = new Set(['srandmember', 'hrandfield', 'zrandmember']);
const timed = new Set(['ttl', 'pttl', 'expiretime', 'pexpiretime'].flatMap((name) => [name, `h${name}`]));

/** An incomplete part of a scan. Each server chooses its own parts. */
const A_PART = 'a part';

/** Compares the replies to a sequence of commands. The reply of EXEC is compared command by command. */
export class Replies {
  #queue: (readonly string[])[] = [];

  alike(words: readonly string[], one: string, other: string): boolean {
    if (one === '+QUEUED\r\n' && other === one) {
      this.#queue.push(words);
      return true;
    }
    const name = words[0]?.toLowerCase();
    const queue = this.#queue;
    if (name !== 'exec' && name !== 'discard') return alike(words, one, other);
    this.#queue = [];
    const [ones, others] = [one, other].map(elementsOf);
    if (ones?.length !== queue.length || others?.length !== queue.length) return one === other;
    return queue.every((queued, i) => alike(queued, ones[i] ?? '', others[i] ?? ''));
  }
}

/** Splits an array reply into its encoded elements. */
function elementsOf(reply: string): string[] {
  const elements: string[] = [];
  for (let at = reply.indexOf('\r\n') + 2; reply.startsWith('*') && at < reply.length;) {
    const end = replyEnd(reply, at);
    elements.push(reply.slice(at, end));
    at = end;
  }
  return elements;
}

/** Compares two raw replies, of either protocol. */
function alike(words: readonly string[], one: string, other: string): boolean {
  if (words[1] === CALL_SCRIPT) return alike(words.slice(3), one, other);
  // In C, a text ends at a NUL byte, both in the arguments that Redis parses and in its error messages.
  if ((isError(one) || isError(other)) && words.some((word) => word.includes('\0'))) return true;
  const [a, b] = [comparable(words, one), comparable(words, other)];
  return a === b || a === A_PART || b === A_PART;
}

function isError(reply: string): boolean {
  return reply.startsWith('-');
}

function comparable(words: readonly string[], reply: string): string {
  // Newer servers name scripts in another way.
  if (isError(reply)) return reply.replace(/ script: .*/, '').replace(/ (?:Redis|Valkey)(?= command)/, '');
  const name = (words[0] ?? '').toLowerCase();
  if (timed.has(name)) return reply.replace(/\d{3,}/g, 'a time');
  if (random.has(name)) return reply.split('\r\n')[0]?.replace(/^\$.*/, 'a text') ?? '';
  // Idle and inactive times of consumers, and their timestamps.
  if (name === 'xinfo')
    return reply.replace(/(\$4\r\nidle\r\n):\d+/g, '$1some time').replace(/:\d{12,}/g, 'a time');
  if (name === 'xpending') return reply.replace(/:\d+(\r\n:\d+\r\n)/g, 'some time$1');
  if (scans.has(name)) return /^\*2\r\n\$1\r\n0\r\n/.test(reply) ? sorted(reply) : A_PART;
  // Elements with the same weight have no defined order.
  const isSortedBy = name.startsWith('sort') && words.some((word) => word.toUpperCase() === 'BY');
  return isSortedBy || unordered.has(name) ? sorted(reply) : reply;
}

function sorted(reply: string): string {
  return reply.split('\r\n').sort().join('\r\n');
}
