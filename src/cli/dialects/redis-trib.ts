/**
 * Supports scripts for redis-trib.rb, which has the same commands and options as trib but asks for confirmation only
 * in create and reshard. Its other commands ask only on a terminal. Source: redis-trib.rb of Redis 4.0.
 */

/** Commands of redis-trib.rb that never ask. `fix` decides by its plan. */
const neverAsking = ['rebalance', 'add-node', 'del-node', 'set-timeout', 'import'];

/** Flags that answer the question, or that redis-trib.rb does not have. */
const answers = [
  '--yes',
  '-y',
  '--dry-run',
  '--simulate',
  '--help',
  '--drain',
  '--failed',
  '--with-replicas',
];

/** `canAsk`: standard input is a terminal. */
export function translateRedisTrib(words: readonly string[], canAsk: boolean): readonly string[] {
  const [name = '', ...rest] = words;
  if (canAsk || !neverAsking.includes(name) || rest.some((word) => answers.includes(word))) return words;
  return [name, '--yes', ...rest];
}
