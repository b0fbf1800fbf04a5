/** Defines the limits on input, and enforces them. docs/reference/limits.md lists them. */

const KB = 1024;
const MB = 1024 * KB;
const GB = 1024 * MB;
const unitSizes: Readonly<Record<string, number>> = { KB, MB, GB };

export interface Limit {
  /** What is limited, such as "a plan". */
  readonly kind: string;
  /** In bytes, if `text` is a size. */
  readonly most: number;
  /** The same for people, such as "64 MB". */
  readonly text: string;
}

function limit(kind: string, count: number, unit: string): Limit {
  return { kind, most: count * (unitSizes[unit] ?? 1), text: `${count} ${unit}` };
}

export const limits = {
  /** This is enough for 1000 nodes with long names. The YAML parser needs hundreds of times as much memory. */
  topologyFile: limit('a topology file', 512, 'KB'),
  profiles: limit('a file of profiles', 512, 'KB'),
  directives: limit('a configuration file', 512, 'KB'),
  slotList: limit('a list of slots', 512, 'KB'),
  /** This is enough for several steps for each slot. */
  plan: limit('a plan', 64, 'MB'),
  manifest: limit('a manifest', 16, 'MB'),
  jsonDepth: limit('a JSON file', 64, 'levels of nesting'),
  tlsFile: limit('a file of certificates or keys', 16, 'MB'),
  nodeFile: limit('a text file of a node', 64, 'MB'),
  line: limit('a password or an answer', 1, 'MB'),
  argument: limit('an argument', 512, 'MB'),
  /** The DUMP of a collection can be much larger than the longest string. */
  reply: limit('a reply', 8, 'GB'),
  replyElements: limit('an array in a reply', 200_000_000, 'elements'),
  replyDepth: limit('a reply', 256, 'levels of nesting'),
  replyLine: limit('a line of a reply', 4, 'MB'),
  replyLineSeconds: limit('a line of a reply', 20, 'seconds to arrive'),
  /** A string of V8 holds a little less than 512 MB. */
  printedValue: limit('a printed value', 500, 'MB'),
  processes: limit('a local cluster', 1000, 'processes'),
} as const;

/**
 * The error for input above a limit. Its message is a clause: "a plan has at most 64 MB". It has a `code` like a system
 * error, so whatever reports an unreadable file reports this too.
 */
export class OverLimit extends Error {
  override readonly name = 'OverLimit';
  readonly code = 'OVER_LIMIT';

  constructor({ kind, text }: Limit) {
    super(`${kind} has at most ${text}`);
  }
}

/** Throws an OverLimit if `amount` is above the limit. */
export function enforce(limit: Limit, amount: number): void {
  if (amount > limit.most) throw new OverLimit(limit);
}
