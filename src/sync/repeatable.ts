/** Tells which writes of a replication stream give the same state on a server of any other version. Pure. */

/**
 * Their effect on their only key depends on nothing else. Left out on purpose:
 * - XCLAIM, XACK and XGROUP: before Redis 7.4 they do not carry how many entries a group has read, and so its lag.
 * - ZREMRANGEBYLEX: among different scores, its result depends on the encoding.
 */
const plain = new Set(
  `append setrange setbit bitfield lpush rpush lpushx rpushx lpop rpop lset ltrim lrem linsert sadd srem
   hset hmset hsetnx hdel hincrby zadd zincrby zrem zpopmin zpopmax zremrangebyrank zremrangebyscore
   xdel persist`.split(/\s+/),
);

/** A command with the same effect on `key` and no other, with its name in lower case. Undefined if there is none. */
export function repeatableFor(
  key: string,
  [given = '', ...args]: readonly string[],
): readonly string[] | undefined {
  const name = given.toLowerCase();
  if (args[0] !== key) return undefined;
  switch (name) {
    // Workers take jobs from a long queue in this way.
    case 'rpoplpush':
    case 'lmove':
      return args[1] === key ? undefined : [/^left$/i.test(args[2] ?? '') ? 'lpop' : 'rpop', key];
    // Its condition was met, or it would not be in the stream. Redis 6.2 knows no conditions.
    case 'pexpireat':
      return [name, ...args.slice(0, 2)];
    case 'xadd':
    case 'xtrim': {
      const exact = withExactTrim(args.slice(1), name === 'xadd');
      return exact && [name, key, ...exact];
    }
    default:
      return plain.has(name) ? [name, ...args] : undefined;
  }
}

/**
 * A master replaces "~" by what it has trimmed, but leaves LIMIT, which replicas ignore and others refuse. Newer
 * options, such as ACKED or IDMP, act on more than the entries.
 */
function withExactTrim(args: readonly string[], hasEntry: boolean): string[] | undefined {
  const trim: string[] = [];
  let at = 0;
  for (; at < args.length && !/^\d+(-\d+)?$/.test(args[at] as string); at++) {
    const option = (args[at] as string).toLowerCase();
    if (option === 'maxlen' || option === 'minid') {
      if (args[at + 1] === '=') at++;
      const threshold = args[++at] ?? '~';
      if (threshold === '~') return undefined;
      trim.push(option, threshold);
    } else if (option === 'limit') at++;
    else if (option !== 'nomkstream') return undefined;
  }
  return at < args.length === hasEntry ? [...trim, ...args.slice(at)] : undefined;
}
