/** Imports the keys of an external server, of all types and databases, each to the master of its slot. */

import type { NodeClient } from '../../client/node-client.ts';
import type { Peer } from '../../client/peer.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import { slotHolders } from '../../cluster/model/topology.ts';
import type { SeededOptions } from '../../context/options.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import type { Selection } from '../../core/selection.ts';
import { normalSelection } from '../../core/selection.ts';
import { say } from '../../core/text.ts';
import { resumeEarlier } from '../../engine/requests/resume-earlier.ts';
import { runRequest } from '../../engine/requests/run-request.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { note, type TribEvent, warning } from '../../events/events.ts';
import { defaultMoveOptions, type MoveOptions } from '../../plan/plan.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import type { DatabaseKeys } from '../../protocol/text/info.ts';
import { lackingDatabases } from '../../survey/databases.ts';
import { emptyDatabase, noSuchDatabase } from '../../transfer/live/from-db.ts';
import { withOtherLine } from '../../transfer/live/other-line.ts';
import type { TypedUrls } from '../../transfer/live/slash-zero.ts';
import { isZeroOpen } from '../../transfer/live/slash-zero.ts';
import { withSourceDatabase } from '../../transfer/live/to-db.ts';
import { readsFormatOf } from '../../transfer/readable/format.ts';
import {
  inspectSource,
  masterBehind,
  newerSource,
  poolOfSource,
  refuseReplica,
} from '../../transfer/source.ts';
import { refuseLoggedPassword } from './logged-password.ts';
import { settleZero } from './other-databases.ts';
import { planImport } from './plan.ts';

export interface ImportOptions extends SeededOptions {
  /** The external server, or a Sentinel that watches it; `sourceCredentials` has its password. */
  readonly source: Address;
  /** Name of the master, if the source is a Sentinel that watches several. */
  readonly fromMaster?: string | undefined;
  /** Only this database of the source, which becomes database `toDb`. */
  readonly fromDb?: number | undefined;
  /**
   * The only database of the cluster that gets keys. With 0, the default, each key keeps its database number
   * unless `fromDb` is given.
   */
  readonly toDb?: number | undefined;
  /** Keep the keys on the source. */
  readonly copy?: boolean;
  /** How keys move. Default: `defaultMoveOptions`. */
  readonly moveOptions?: MoveOptions;
}

interface LikeRedisCli {
  /** Without `fromDb`, take database 0 and only report the others, as redis-cli does. */
  readonly takesDatabaseZero?: boolean;
}

/**
 * Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, or at the end if keys
 * exist in the cluster with other values.
 */
export function importKeys(
  options: ImportOptions & TypedUrls & LikeRedisCli,
): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const { toDb } = normalSelection(options);
    let { fromDb } = options;
    // Slots may be moving, as long as the nodes come to agree.
    const surveyed = await surveySettled(context, options.seeds);
    yield { type: 'checked', topology: surveyed, findings: findProblems(surveyed) };
    const start = yield* resumeEarlier(surveyed, context);
    if ('type' in start) return void (yield start);
    const { projected: topology } = start;
    const sources = poolOfSource(context.pool, options);
    let source: Peer;
    let databases: readonly DatabaseKeys[];
    let others: readonly DatabaseKeys[];
    try {
      const behind = await masterBehind(sources, options.source, options.fromMaster);
      source = behind.server;
      if (behind.name !== undefined)
        yield note(say`The keys come from ${mention(source.address)}, the master of ${behind.name}.`);
      const found = await inspectSource(sources, source);
      await refuseReplica(sources, source);
      const masters = slotHolders(topology).map((node) => context.pool.at(node));
      ({ fromDb } = await withSourceDatabase(options, { found, isFile: false, masters }));
      ({ databases, others } = await chooseDatabases(found, masters, { ...options, fromDb }));
      if (isZeroOpen(options)) {
        const numbers = databases.map(({ database }) => database);
        const sides = { source: sources.at(source), masters, databases: numbers };
        yield* await settleZero(
          { ...sides, copy: options.copy ?? false, saved: start.earlier?.saved },
          context,
        );
      }
      const empty = emptyDatabase(options.fromDb, found, 'the source');
      if (fromDb !== undefined && empty !== undefined) {
        if ((await lackingDatabases(sources.at(source), [fromDb])).length > 0)
          throw noSuchDatabase(formatAddress(source.address), fromDb);
        yield warning(empty);
      }
      if (databases.length > 0) {
        await refuseNewerSource(sources.at(source), masters, { fromDb, toDb });
        await refuseLoggedPassword(sources.at(source), masters);
      }
    } finally {
      sources.close();
    }
    yield {
      type: 'source-counted',
      source: source.address,
      keys: databases.reduce((sum, { keys }) => sum + keys, 0),
      databases: databases.map(({ database: db, keys }) => ({ db, keys })),
      others: others.map(({ database: db, keys }) => ({ db, keys })),
      ...(fromDb !== undefined && { fromDb }),
    };
    const plan = planImport(topology, {
      source: source.address,
      sourceId: source.id,
      databases,
      fromDb,
      toDb,
      namesZero: options.namesZero,
      copy: options.copy ?? false,
      options: options.moveOptions ?? defaultMoveOptions,
    });
    yield* runRequest({ ...start, plan }, context);
  });
}

/**
 * Chooses the databases to import. `others` are those that are left out although --from-db was not
 * given. Throws a TribError.
 */
async function chooseDatabases(
  found: readonly DatabaseKeys[],
  masters: readonly NodeClient[],
  { fromDb, takesDatabaseZero }: Pick<Selection, 'fromDb'> & LikeRedisCli,
): Promise<Record<'databases' | 'others', readonly DatabaseKeys[]>> {
  const chosen = fromDb ?? (takesDatabaseZero ? 0 : undefined);
  if (chosen === undefined) await refuseLackingDatabases(masters, found);
  const databases = found.filter(({ database }) => database === (chosen ?? database));
  return { databases, others: fromDb === undefined ? found.filter((one) => !databases.includes(one)) : [] };
}

/** Throws a TribError: "unsafe" if a master lacks a database in which the source has keys. */
async function refuseLackingDatabases(
  masters: readonly NodeClient[],
  found: readonly DatabaseKeys[],
): Promise<void> {
  // Every node has database 0.
  const asked = found.map(({ database }) => database).filter((database) => database !== 0);
  if (asked.length === 0) return;
  const lacking = (await Promise.all(masters.map((master) => lackingDatabases(master, asked)))).flat();
  const lost = found.filter(({ database }) => lacking.includes(database));
  if (lost.length === 0) return;
  const keys = lost.map(({ database, keys }) => `${counted(keys, 'key')} in database ${database}`).join(', ');
  const fromDb = found[0]?.database ?? 0;
  throw new TribError('unsafe', `The source has ${keys}, which the cluster does not have.`, {
    reason: 'incompatible',
    unchanged: true,
    hint: [
      withOtherLine({ aim: `To import only database ${fromDb}`, fromDb, toDb: 0, keepsConsent: true }),
      'Each --from-db N imports one database into database 0.',
    ],
  });
}

async function refuseNewerSource(
  source: NodeClient,
  masters: readonly NodeClient[],
  databases: Pick<Selection, 'fromDb' | 'toDb'>,
): Promise<void> {
  const reads = await Promise.all(masters.map((master) => readsFormatOf(source, master)));
  const older = masters[reads.indexOf(false)];
  if (older !== undefined) throw await newerSource(source, older, databases);
}
