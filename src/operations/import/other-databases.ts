/** Applies the rule for a URL that ends in /0 to an import. Only reads. */

import type { NodeClient } from '../../client/node-client.ts';
import type { Context } from '../../context/context.ts';
import type { TribEvent } from '../../events/events.ts';
import type { Plan } from '../../plan/plan.ts';
import { databasesOfStep } from '../../plan/steps/import-keys.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { infoDatabases } from '../../protocol/text/info.ts';
import { judgeZero } from '../../transfer/live/slash-zero.ts';
import { compareCopies } from '../../transfer/migrate/compare-copies.ts';

const scanCount = 1000;

interface Sides {
  readonly source: NodeClient;
  readonly masters: readonly NodeClient[];
  /** The databases of the source that have keys, and that the cluster has. */
  readonly databases: readonly number[];
  readonly copy: boolean;
  /** The plan that an earlier run of the same command has left. */
  readonly saved: Plan | undefined;
}

/**
 * Returns what the operator should know. An import never touches a database in which its source has no keys,
 * so both meanings lead to the same plan. Throws a TribError: "usage" if the meaning is unclear.
 */
export async function settleZero(sides: Sides, context: Context): Promise<readonly TribEvent[]> {
  const copied = sides.databases.filter((db) => db !== 0);
  const isBegun = stepsOf(sides.saved?.steps ?? [], 'import-keys').some(
    (step) => !step.isWithoutZero && copied.every((db) => databasesOfStep(step).includes(db)),
  );
  // The target is searched for keys only if they can change the verdict.
  const looks = copied.length > 0 && sides.copy && !isBegun;
  const occupied = looks ? await occupiedDatabases(sides, context) : [];
  const verdict = judgeZero({ copied, occupied, isMove: !sides.copy, begunAs: isBegun ? 'all' : undefined });
  if (verdict.is === 'unclear') throw verdict.refusal;
  return verdict.remarks;
}

/** A finished import leaves no record, so only keys that are equal to the source count as its copies. */
async function occupiedDatabases(sides: Sides, context: Context): Promise<number[]> {
  const { source, masters, databases } = sides;
  const used = await Promise.all(
    masters.map(async (master) =>
      infoDatabases(await master.info('keyspace')).map(({ database }) => database),
    ),
  );
  // An import begins with database 0. So if the source has keys there, this can be a repetition only if the
  // target has some too.
  const mayBeRepeated = !databases.includes(0) || used.flat().includes(0);
  const occupied = new Set<number>();
  for (const [index, master] of masters.entries())
    for (const db of used[index] ?? []) {
      if (db === 0 || occupied.has(db)) continue;
      const mayHaveCopies = mayBeRepeated && databases.includes(db);
      if (!(mayHaveCopies && (await hasOnlyCopies(master.in(db), source.in(db), context)))) occupied.add(db);
    }
  return [...occupied];
}

async function hasOnlyCopies(target: NodeClient, source: NodeClient, { clock }: Context): Promise<boolean> {
  let cursor = '0';
  do {
    const reply = await target.callOrFail(['SCAN', cursor, 'COUNT', scanCount], { repeatable: true });
    const [next, found] = Array.isArray(reply) ? reply : [];
    cursor = String(next ?? '0');
    const keys = Array.isArray(found) ? found.filter(Buffer.isBuffer) : [];
    const equal = new Set((await compareCopies({ source, target }, keys, clock, false)).equal);
    // A key may have expired since it was listed.
    const questions = keys.flatMap((key) => (equal.has(key) ? [] : [['EXISTS', key]]));
    const answers = questions.length === 0 ? [] : await target.pipeline(questions, { repeatable: true });
    if (answers.some((answer) => answer !== 0)) return false;
  } while (cursor !== '0');
  return true;
}
