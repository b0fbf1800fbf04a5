/**
 * Splits the arguments of `trib call` into flags of trib and the Redis command, whose arguments may look like flags
 * and may repeat. Flags before the command belong to trib.
 */
import { valuedConnectionFlags } from '../../cli/connection.ts';

/** Flags of trib that take a value. */
const withValue = new Set([...valuedConnectionFlags, '--timeout', '--master']);

export interface SplitCall {
  /** For the flag parser. */
  readonly own: string[];
  /** The address, the command and its arguments. */
  readonly words: string[];
}

/** `known`: flags without a value that belong to trib even after the address. */
export function splitCall(argv: readonly string[], known: ReadonlySet<string>): SplitCall {
  const own: string[] = [];
  const words: string[] = [];
  for (let at = 0; at < argv.length; at++) {
    const word = argv[at] as string;
    if (word === '--') {
      words.push(...argv.slice(at + 1));
      break;
    }
    if (known.has(word)) own.push(word);
    else if (!word.startsWith('-') || hasCommand(words)) words.push(word);
    else {
      own.push(word);
      const value = argv[at + 1];
      if (withValue.has(word) && value !== undefined) {
        own.push(value);
        at++;
      }
    }
  }
  return { own, words };
}

/** True if a command follows the address, which may be two words, host and port. */
function hasCommand([address = '', next, ...rest]: readonly string[]): boolean {
  if (next === undefined) return false;
  const isPort = /^\d+$/.test(next) && !address.includes(':') && !/^\d+$/.test(address);
  return !isPort || rest.length > 0;
}
