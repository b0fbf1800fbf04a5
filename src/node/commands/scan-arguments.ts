/**
 * Parses the arguments of SCAN, HSCAN, SSCAN and ZSCAN.
 * Source: Redis db.c parseScanCursorOrReply, scanGenericCommand.
 */
import { error } from '../../protocol/resp/encode.ts';
import type { Context } from './dispatch/context.ts';
import { parseInteger } from './table/arguments.ts';
import { NOT_AN_INTEGER, SYNTAX_ERROR } from './table/errors.ts';

export const INVALID_CURSOR = error('ERR invalid cursor');
const DEFAULT_COUNT = 10;
/** Size of this node's cursors (keyspace/store.ts): 32 bits for the bucket, 14 for the slot. */
const CURSOR_BITS = 46;

/**
 * Parses a 64-bit cursor. Returns undefined if it is invalid. Before Redis 7.4, it may be negative or empty, as for
 * strtoul.
 */
export function parseCursor({ node }: Context, text: string): number | undefined {
  const valid = node.commands.answersAs('7.4.0,valkey-8.0.0') ? /^\s*\+?\d+$/ : /^(?:[+-]?\d+)?$/;
  if (!valid.test(text)) return undefined;
  const value = BigInt(text.trim().replace(/^\+/, '') || '0');
  if (value >= 2n ** 64n || value <= -(2n ** 64n)) return undefined;
  return Number(BigInt.asUintN(CURSOR_BITS, value));
}

export interface ScanOptions {
  count: number;
  /** Undefined if everything matches. */
  pattern: string | undefined;
  /** In lower case. Only for SCAN. */
  type: string | undefined;
  /** NOVALUES of HSCAN and NOSCORES of ZSCAN. */
  withoutValues: boolean;
}

const keywords: ReadonlyMap<string, string> = new Map([
  ['NOVALUES', 'HSCAN'],
  ['NOSCORES', 'ZSCAN'],
]);

/** Parses the options from argv[first] on, or returns the error reply. */
export function parseScanOptions(
  argv: readonly string[],
  first: number,
  withType: boolean,
): ScanOptions | string {
  const options: ScanOptions = {
    count: DEFAULT_COUNT,
    pattern: undefined,
    type: undefined,
    withoutValues: false,
  };
  const command = (argv[0] as string).toUpperCase();
  for (let i = first; i < argv.length; i += 2) {
    const word = (argv[i] as string).toUpperCase();
    const owner = keywords.get(word);
    if (owner !== undefined) {
      if (owner !== command) return error(`ERR ${word} option can only be used in ${owner}`);
      options.withoutValues = true;
      i--;
      continue;
    }
    const value = argv[i + 1];
    if (value === undefined) return SYNTAX_ERROR;
    if (word === 'COUNT') {
      const count = parseInteger(value);
      if (count === undefined) return NOT_AN_INTEGER;
      if (count < 1) return SYNTAX_ERROR;
      options.count = count;
    } else if (word === 'MATCH') {
      options.pattern = value === '*' ? undefined : value;
    } else if (word === 'TYPE' && withType) {
      options.type = value.toLowerCase();
    } else return SYNTAX_ERROR;
  }
  return options;
}
