/** Parses the arguments of XREAD and XREADGROUP. Source: Redis t_stream.c xreadCommand. */
import { error } from '../../../protocol/resp/encode.ts';
import type { Context } from '../dispatch/context.ts';
import { parseInteger } from '../table/arguments.ts';
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../table/errors.ts';
import { parseTimeoutMs } from '../timeout.ts';
import type { Reader } from './deliver.ts';

function unbalanced({ answersAs }: Context['node']['commands'], command: string, hasGroup: boolean): string {
  const name = answersAs('7.2.0') ? `'${command.toLowerCase()}'` : 'XREAD';
  const last = hasGroup && answersAs('7.2.0') ? "an ID or '>'" : "an ID or '$'";
  const ids = answersAs('7.4.0') && !hasGroup ? "an ID, '+', or '$'" : last;
  return error(`ERR Unbalanced ${name} list of streams: for each stream key ${ids} must be specified.`);
}
const GROUP_NOT_HERE = error(
  'ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.',
);
const NOACK_NOT_HERE = error(
  'ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.',
);
const NO_GROUP = error('ERR Missing GROUP option for XREADGROUP');

export interface ReadArguments {
  readonly keys: readonly string[];
  /** The ID argument for each key, unparsed. */
  readonly positions: readonly string[];
  /** Maximum number of entries per stream; 0 means all. */
  readonly count: number;
  /** Undefined without BLOCK. */
  readonly blockMs: number | undefined;
  /** Only for XREADGROUP. */
  readonly reader: Reader | undefined;
}

/** Returns the encoded error if the arguments are invalid. */
export function parseReadArguments(
  context: Context,
  argv: readonly string[],
  hasGroup: boolean,
): ReadArguments | string {
  const { client, node } = context;
  let count = 0;
  let blockMs: number | undefined;
  let names: readonly [group: string, consumer: string] | undefined;
  let noAck = false;
  let firstKey = 0;
  for (let at = 1; at < argv.length && firstKey === 0; at++) {
    const word = argv[at]?.toLowerCase();
    const more = argv.length - at - 1;
    if (word === 'block' && more > 0) {
      if (client.isScript && !node.commands.has('7.4.0,valkey-8.0.0'))
        return error(`ERR ${argv[0]} command is not allowed with BLOCK option from scripts`);
      const timeoutMs = parseTimeoutMs(context, argv[++at] as string);
      if (typeof timeoutMs === 'string') return timeoutMs;
      blockMs = timeoutMs;
    } else if (word === 'count' && more > 0) {
      const given = parseInteger(argv[++at] as string);
      if (given === undefined) return NOT_AN_INTEGER;
      count = Math.max(0, given);
    } else if (word === 'streams' && more > 0) {
      if (more % 2 === 1) return unbalanced(node.commands, argv[0] as string, hasGroup);
      firstKey = at + 1;
    } else if (word === 'group' && more > 1) {
      if (!hasGroup) return GROUP_NOT_HERE;
      names = [argv[at + 1] as string, argv[at + 2] as string];
      at += 2;
    } else if (word === 'noack') {
      if (!hasGroup) return NOACK_NOT_HERE;
      noAck = true;
    } else return SYNTAX_ERROR;
  }
  if (firstKey === 0) return SYNTAX_ERROR;
  if (hasGroup && names === undefined) return NO_GROUP;
  const middle = (firstKey + argv.length) / 2;
  return {
    keys: argv.slice(firstKey, middle),
    positions: argv.slice(middle),
    count,
    blockMs,
    reader: names && { group: names[0], consumer: names[1], noAck },
  };
}

/**
 * Indexes of the keys. Empty if an option is unknown or the number of IDs differs from the number of keys.
 * Source: db.c xreadGetKeys.
 */
export function streamKeys(argv: readonly string[]): readonly number[] {
  let at = 1;
  for (; at < argv.length; at++) {
    const word = (argv[at] as string).toLowerCase();
    if (word === 'streams') break;
    if (word === 'block' || word === 'count') at++;
    else if (word === 'group') at += 2;
    else if (word !== 'noack') return [];
  }
  const left = argv.length - at - 1;
  return left > 0 && left % 2 === 0 ? Array.from({ length: left / 2 }, (_, i) => at + 1 + i) : [];
}
