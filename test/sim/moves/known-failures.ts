/** The failures that trib is known not to survive. Its example must fail, so a fix has to remove an entry. */

interface KnownFailure {
  /** Matches "CASE: PROBLEM" of the whole kind. */
  readonly pattern: RegExp;
  readonly example: string;
}

export const knownFailures: Readonly<Record<string, KnownFailure>> = {
  'a target that restarts at once empties its replica': {
    pattern: /, target, restarts at once.*: avoidable loss/,
    example: 'redis-7.0, migrate, target, restarts at once, NODE 2',
  },
  'a returning Valkey target takes its shard back': {
    pattern: /^valkey.*target, (restarts late|loses power).*: avoidable loss/,
    example: 'valkey-8.1, migrate, target, loses power, 99, early, writes',
  },
  'a promotion on Valkey 9 deletes the keys of closing slots': {
    pattern: /^valkey-9.1, migrate.*: avoidable loss/,
    example: 'valkey-9.1, migrate, trib then target, stays dead, NODE 1, aof',
  },
  'the replica of a target without slots is not promoted or not followed': {
    pattern: /new target.*: (not recovered|avoidable loss)/,
    example: 'redis-7.0, migrate, trib and target, restarts late, MIGRATE 3, new target',
  },
  'a loss is not reported': {
    pattern: /: (hidden loss|deleted key is back)/,
    example: 'valkey-9.1, atomic, trib and target, stays dead, MIGRATESLOTS 1, lag',
  },
  'a frozen target takes the source down': {
    pattern: /target, (freezes|loses power|is cut off).*: (outage|avoidable loss)/,
    example: 'redis-7.0, migrate, target, freezes, MIGRATE 2, early, writes',
  },
  'trib doubts although nothing was lost': {
    pattern: /: needless doubt/,
    example: 'redis-6.0, migrate, target, loses power, 89, new target, early, aof',
  },
  'a shard splits, or the move is not finished': {
    pattern: /: not recovered/,
    example: 'redis-6.0, migrate, trib and target, restarts late, 97',
  },
};

/** The title of the entry that covers a problem of a case. */
export function knownAs(name: string, problem: string): string | undefined {
  return Object.entries(knownFailures).find(([, { pattern }]) => pattern.test(`${name}: ${problem}`))?.[0];
}
