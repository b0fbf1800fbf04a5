/**
 * Imports the keys of an external server: SCAN lists them, one database after another, and MIGRATE sends them to the
 * masters of their slots. Running it again completes an import: moved keys are no longer listed, and copied ones are
 * found equal.
 */

import type { NodeClient } from '../../client/node-client.ts';
import type { StepContext, StepOutcome } from '../../context/context.ts';
import { asState, orWithFlag, type Remedy, withFlag } from '../../core/advice.ts';
import { allOrStop } from '../../core/all-ended.ts';
import { sumOf } from '../../core/collections.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { keyProgress } from '../../events/events.ts';
import type { MoveContext } from '../../move/context.ts';
import { untilReplicated } from '../../move/target-waits.ts';
import { databasesOfStep, type ImportKeys } from '../../plan/steps/import-keys.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { DatabaseKeys } from '../../protocol/text/info.ts';
import { serverOfPlan } from '../../survey/addresses.ts';
import { type KeyRouter, openRouter } from '../../survey/key-router.ts';
import { SizeGuard } from '../../transfer/migrate/size-guard.ts';
import { inspectSource, poolOfSource, refuseReplica } from '../../transfer/source.ts';
import { KeyQueue } from './key-queue.ts';
import { type KeysMigrated, type LeftKey, Migrator } from './migrator.ts';
import { isInDoubt, refuseClosedPorts } from './route.ts';

/**
 * Concurrent MIGRATE commands. Clients of the source wait for all queued ones, whatever the target, so use just
 * enough to keep the source busy while replies are in transit.
 */
const migratesAtOnce = 2;
const scanCount = 1000;

/** Throws a TribError ("unsafe") at the end if keys could not be imported, and Interrupted. */
export async function importKeys(step: ImportKeys, context: MoveContext): Promise<StepOutcome> {
  const { masters } = step;
  const { pool } = context;
  // The source deletes its keys, so all masters must save at the end of the run. That also covers the keys
  // that an earlier run has sent.
  if (!step.copy) context.journal.addEarlierTargets(...masters);
  using sources = poolOfSource(pool, context.options);
  const source = await serverOfPlan(sources, step.source, step.sourceId);
  const planned = databasesOfStep(step);
  const inspect = async (): Promise<DatabaseKeys[]> =>
    (await inspectSource(sources, source)).filter(({ database }) => planned.includes(database));
  const databases = await inspect();
  const keys = sumOf(databases, (counted) => counted.keys);
  if (keys === 0) return 'already';
  await refuseReplica(sources, source);
  const router = await openRouter(pool, masters);
  const route = { source, sources, router, masters, pool };
  const triesRoute = await isInDoubt(route);
  // Another server at an announced address would store the key of a probe.
  if (!triesRoute) await refuseClosedPorts(route, databases[0]?.database ?? 0);
  const [judge] = masters;
  const guard = await SizeGuard.of(
    { source: sources.at(source), stream: sources.at(source, 'sizes') },
    context,
    judge && pool.at(judge),
  );
  const migrator = new Migrator(step, router, guard, triesRoute, context);
  const queue = new KeyQueue();
  const imported = (): number => migrator.result.written + migrator.result.already;
  const send = async (_: unknown, index: number): Promise<void> => {
    const client = sources.at(source, `migrate ${index}`);
    for (;;) {
      const batch = await queue.take(() => migrator.sender.batchKeys);
      if (batch === undefined) return;
      if (context.signal.aborted) return queue.abandon();
      await migrator.send(client.in(batch.database), batch);
      context.emit(keyProgress('import', Math.min(keys, imported()), keys));
    }
  };
  const listAll = async (): Promise<void> => {
    for (const { database } of databases)
      await listKeys(sources.at(source, 'scan'), database, { router, queue }, context);
    queue.end();
  };
  await allOrStop([listAll(), ...Array.from({ length: migratesAtOnce }, send)], () => queue.abandon());
  await untilReplicated(context);
  settle(migrator.result, context);
  if (context.signal.aborted) throw new Interrupted();
  refuseLeftovers(migrator.result, step);
  const keysNow = sumOf(await inspect(), (counted) => counted.keys);
  refuseNewKeys(keysNow, imported(), step);
  const { written, unconfirmed = 0 } = migrator.result;
  return (step.copy ? written + unconfirmed : imported()) > 0 ? 'done' : 'already';
}

/** Queues the keys of a database for the masters of their slots. */
async function listKeys(
  source: NodeClient,
  database: number,
  { router, queue }: { readonly router: KeyRouter; readonly queue: KeyQueue },
  { pace, signal }: StepContext,
): Promise<void> {
  const client = source.in(database);
  let cursor = '0';
  do {
    await pace?.throttle.wait(client, signal, ['SCAN']);
    const reply = await client.callOrFail(['SCAN', cursor, 'COUNT', scanCount], { repeatable: true });
    const [next, found] = Array.isArray(reply) ? reply : [];
    cursor = String(next ?? '0');
    for (const key of Array.isArray(found) ? found.filter(Buffer.isBuffer) : []) {
      const slot = keySlot(key.latin1Slice());
      const target = router.of(slot);
      if (target === undefined)
        throw new TribError('unsafe', `Slot ${slot} has no master.`, { reason: 'cluster-unhealthy' });
      queue.add(target, database, key);
    }
    queue.wake();
    await queue.room();
  } while (cursor !== '0' && !queue.hasEnded && !signal.aborted);
}

function settle({ written, already, unconfirmed, left }: KeysMigrated, context: StepContext): void {
  const unnamed = left.differs.unnamed + left.rejected.unnamed;
  context.emit({
    type: 'keys-settled',
    written,
    already,
    expired: 0,
    differing: left.differs.names,
    ...(unconfirmed > 0 && { unconfirmed }),
    ...(left.rejected.count > 0 && { rejected: left.rejected.names }),
    ...(unnamed > 0 && { unnamed }),
  });
}

/** Messages about keys that were not imported, and how to import them. */
const reasons: Readonly<Record<LeftKey['why'], { readonly text: string; readonly hint: string | Remedy }>> = {
  differs: {
    text: 'exist in the cluster with another value or time to live and were not imported:',
    hint: orWithFlag(
      say`Delete the wrong copies, or import again with --replace to keep the values of the source.`,
      '--replace',
    ),
  },
  rejected: {
    text: 'have a value that the cluster rejects and were not imported:',
    hint: 'A rejected value is malformed, or needs a module or a newer server.',
  },
  'too large': {
    text: 'are so large that importing them would block a master long enough to cause a failover:',
    hint: 'To import large keys, increase the node timeout temporarily with trib set-timeout.',
  },
  skipped: {
    text: 'are too large for the allowed pause and were skipped:',
    hint: withFlag('To send each of them alone, add --big-keys alone.', '--big-keys alone'),
  },
};

function refuseLeftovers({ left }: KeysMigrated, { source }: ImportKeys): void {
  if (Object.values(left).every(({ count }) => count === 0)) return;
  const lines: Text[] = [];
  const hints: (string | Remedy)[] = [
    asState(say`All other keys were imported. These are unchanged on ${mention(source)}.`),
  ];
  for (const why of ['differs', 'rejected', 'too large', 'skipped'] as const) {
    if (left[why].count === 0) continue;
    lines.push(...left[why].lines(reasons[why].text));
    hints.push(reasons[why].hint);
  }
  throw new TribError('unsafe', joinText(lines), {
    reason: left.differs.count > 0 ? 'keys-exist' : 'refused',
    hint: hints,
  });
}

/** SCAN may miss keys that clients add meanwhile. `keys`: the number that the source has now. */
function refuseNewKeys(keys: number, imported: number, { source, copy }: ImportKeys): void {
  const left = copy ? keys - imported : keys;
  if (left <= 0) return;
  const count = copy ? `At least ${left} keys were not copied from` : `${left} keys remain on`;
  throw new TribError('failed', say`*** ${count} ${mention(source)}, because clients still write there.`, {
    hint: 'Do not shut the source down. Stop its clients, then continue.',
  });
}
