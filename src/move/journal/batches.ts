/** Defines the files in which --durable keeps a copy of each batch, and reads them. */
import * as v from 'valibot';
import type { SlotSet } from '../../protocol/slots/slot-set.ts';
import { readRecords } from './record-file.ts';

/** The name and the DUMP payload in base64, and when it expires by the clock of this machine; 0 for never. */
export type KeyCopy = readonly [key: string, payload: string, expireAtMs: number];

export interface BatchCopy {
  readonly id: number;
  readonly slot: number;
  readonly database: number;
  /** The target had none of these keys at this offset of this stream. */
  readonly replicationId: string;
  readonly fromOffset: number;
  readonly keys: readonly KeyCopy[];
}

export interface CopyRecord {
  /** Before the MIGRATE commands of one request. */
  readonly batches?: readonly BatchCopy[] | undefined;
  /** After them. `keys`: what has left the source, if that is not what was copied. */
  readonly sent?:
    | readonly { readonly id: number; readonly keys?: readonly KeyCopy[] | undefined }[]
    | undefined;
}

function copySchema(): v.GenericSchema<unknown, CopyRecord> {
  const [number, text] = [v.number(), v.string()];
  const keys = v.array(v.tuple([text, text, number]));
  const batch = v.object({
    id: number,
    slot: number,
    database: number,
    replicationId: text,
    fromOffset: number,
    keys,
  });
  const sent = v.object({ id: number, keys: v.optional(keys) });
  return v.object({ batches: v.optional(v.array(batch)), sent: v.optional(v.array(sent)) });
}

/** The batches of these slots in the order in which they were sent, and then those whose MIGRATE had no reply. */
export async function* readBatches(
  paths: readonly string[],
  slots: SlotSet,
): AsyncGenerator<BatchCopy & { readonly isSent: boolean }> {
  const unanswered = new Map<string, BatchCopy>();
  for (const path of paths) {
    for await (const { batches = [], sent = [] } of readRecords(path, copySchema())) {
      for (const batch of batches.filter(({ slot }) => slots.has(slot)))
        unanswered.set(`${path} ${batch.id}`, batch);
      for (const { id, keys } of sent) {
        const batch = unanswered.get(`${path} ${id}`);
        unanswered.delete(`${path} ${id}`);
        if (batch !== undefined) yield { ...batch, keys: keys ?? batch.keys, isSent: true };
      }
    }
  }
  for (const batch of unanswered.values()) yield { ...batch, isSent: false };
}
