/** Finds out which keys the target of a MIGRATE has refused. The reply of MIGRATE does not say. */

import type { ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { redisCli } from '../../cluster/remedies/remedy.ts';
import type { Clock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { escapeKey } from '../../core/escape.ts';
import { keyLines } from '../../core/key-lines.ts';
import { joinText, say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { fieldsOf } from '../../protocol/text/fields.ts';
import { serverHasBug } from '../../protocol/text/server-bugs.ts';
import { isBusyKeyError, replyOfTarget } from '../../protocol/text/server-replies.ts';
import { askPresence, unseen } from '../../survey/key-presence.ts';
import { keysOfSlots, type SlotKeys } from '../../transfer/keys-differ.ts';
import { compareCopies } from '../../transfer/migrate/compare-copies.ts';
import type { KeysOfSlot } from './batch-log.ts';
import type { DrainEnds } from './drain-ends.ts';

/** An ID above that of every entry. */
const afterAllEntries = '18446744073709551615';

/** Returns the error for a batch with such keys. MIGRATE has moved the others. Throws a TribError. */
export async function keysRejected(batch: SlotKeys, drained: DrainEnds, clock: Clock): Promise<TribError> {
  const ends = { source: drained.source.in(batch.database), target: drained.target.in(batch.database) };
  const sourceImports = drained.targetServes === true;
  const { missing } = await compareCopies({ ...ends, sourceImports }, batch.keys, clock);
  const [source, target] = [mention(ends.source.address), mention(ends.target.address)];
  const lines = [
    say`*** ${target} cannot read the values of these keys, so they stay on ${source}:`,
    ...keyLines(keysOfSlots([{ ...batch, keys: missing }])),
  ];
  const [first] = missing;
  const repair = first && (await repairOfStream(first, ends.source, ends.target));
  return new TribError('failed', joinText(lines), {
    reason: 'incompatible',
    node: target.words,
    hint: repair ?? 'Such a value is malformed, or needs a module or a newer server on the target.',
  });
}

/**
 * Returns the advice to repair a stream. Undefined if the key is no stream, or if the target can read
 * streams with an empty node.
 */
async function repairOfStream(key: Buffer, source: NodeClient, target: NodeClient) {
  if (!serverHasBug(await target.info('server'), 'rejects-empty-stream-nodes')) return undefined;
  const [reply] = await source.pipeline([['XINFO', 'STREAM', key]], { repeatable: true });
  if (!Array.isArray(reply)) return undefined;
  const stream = fieldsOf(reply);
  const firstId = stream.get('length') === '0' ? afterAllEntries : stream.get('recorded-first-entry-id');
  const name = escapeKey(key) === key.toString() ? key.toString() : 'KEY';
  const trim = redisCli(source, 'xtrim', name, 'minid', firstId ?? 'FIRST_ID');
  return say`This release cannot read a stream that XDEL and XTRIM have left with an empty node. This removes that node, and keeps all entries: ${trim}`;
}

/** Counts the keys that MIGRATE has moved although its target has refused others. Those beside a busy key are counted later. */
export async function countMovedBeside(
  { keys, database }: KeysOfSlot,
  { message }: ReplyError,
  { source, targetServes }: DrainEnds,
  { clock }: { readonly clock: Clock },
): Promise<number> {
  if (replyOfTarget(message) === message || isBusyKeyError(message)) return 0;
  const { present, isDenied } = await askPresence(
    source,
    unseen(keys.toBuffers(), database),
    clock,
    targetServes,
  );
  // At least the refused key has stayed, unless the source does not tell.
  return isDenied || present.length === 0 ? 0 : keys.length - present.length;
}
