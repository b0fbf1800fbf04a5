/**
 * Refuses a move before its first slot is opened if the target cannot accept the keys: it lacks a database that the
 * source uses, or is an older server that cannot read the source's payloads. Such slots would stay open.
 */
import { type Command, ReplyError } from '../../client/command.ts';
import { listOf } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { brandedVersion, isAccessDenied, isBundledNode } from '../../protocol/text/server-replies.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { databasesOf, lackingDatabases } from '../../survey/databases.ts';
import { keysIn, listKeys } from '../../survey/slot-keys.ts';
import { possiblePayloads, readsVersion, versionQuestion } from '../../transfer/migrate/payload-version.ts';
import { setSlots, setStable } from '../../transfer/slot-commands.ts';
import type { Ends } from './ends.ts';

/** `slots`: slots with keys. Throws a TribError ("unsafe"). */
export async function refuseUnacceptable(ends: Ends, slots: readonly number[]): Promise<void> {
  const [slot] = slots;
  if (slot === undefined) return;
  const databases = await databasesOf(ends.source);
  const lacking = await lackingDatabases(ends.target, databases);
  if (lacking.length > 0) throw lacksDatabases(ends, lacking);
  const [sourceVersion, targetVersion] = [ends.sourceInfo, ends.targetInfo].map(brandedVersion);
  if (sourceVersion === targetVersion) return;
  for (const database of databases) {
    const source = ends.source.in(database);
    const [key] = keysIn(await source.callOrFail(listKeys(slot, 1), { repeatable: true }));
    if (key === undefined) continue;
    // Without DUMP, the comparison of the preflight has to do.
    const [payload] = await source.pipeline([['DUMP', key]], { repeatable: true });
    if (Buffer.isBuffer(payload) && !(await acceptsAny(ends, slot, key, payload)))
      throw cannotRead(ends, sourceVersion, targetVersion);
    return;
  }
}

async function acceptsAny(ends: Ends, slot: number, key: Buffer, payload: Buffer): Promise<boolean> {
  for (const each of possiblePayloads(payload, isBundledNode(ends.sourceInfo)))
    if (await accepts(ends, slot, key, each)) return true;
  return false;
}

/**
 * Tests the payload version on the target. The target accepts commands only for slots that it imports, so the slot is
 * opened for this and closed in the same pipeline, unless it was open.
 */
async function accepts({ step, target }: Ends, slot: number, key: Buffer, payload: Buffer): Promise<boolean> {
  const own = await fetchOwnNode(target);
  const isOpen = own?.importing.some((open) => open.slot === slot) === true;
  const commands: Command[] = [
    ...(isOpen ? [] : setSlots([slot], 'IMPORTING', step.source.id)),
    ['ASKING'],
    versionQuestion(key, payload),
    ...(isOpen ? [] : setStable([slot])),
  ];
  const replies = await target.pipeline(commands, { repeatable: true });
  if (replies.some((reply) => reply instanceof ReplyError && isAccessDenied(reply.message))) return true;
  return readsVersion(target, replies[isOpen ? 1 : 2]);
}

function lacksDatabases({ source, target }: Ends, lacking: readonly number[]): TribError {
  const [from, to] = [source, target].map(({ address }) => formatAddress(address));
  const names = listOf('database', lacking);
  return new TribError('unsafe', `${from} has keys in ${names}, which ${to} does not have.`, {
    hint: `None of its slots were moved. Set cluster-databases of ${to} as on ${from}, then restart ${to}.`,
  });
}

function cannotRead({ source, target }: Ends, sourceVersion = '', targetVersion = ''): TribError {
  const [from, to] = [source, target].map(({ address }) => formatAddress(address));
  return new TribError(
    'unsafe',
    `${to} (${targetVersion}) cannot read the keys of ${from} (${sourceVersion}).`,
    {
      hint: `None of its slots were moved. Slots can only move to the same or a newer version: upgrade ${to} first.`,
    },
  );
}
