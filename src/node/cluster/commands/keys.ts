/** CLUSTER COUNTKEYSINSLOT, GETKEYSINSLOT and KEYSLOT. Source: Redis 7.0 cluster.c clusterCommand. */

import { error, integer, OK } from '../../../protocol/resp/encode.ts';
import { bulks } from '../../../protocol/resp/reply-writer.ts';
import { keySlot, SLOT_COUNT } from '../../../protocol/slots/key-slot.ts';
import { parseInteger } from '../../commands/table/arguments.ts';
import { NOT_AN_INTEGER, SYNTAX_ERROR, unknownSubcommand } from '../../commands/table/errors.ts';
import type { CommandRow } from '../../commands/table/row.ts';
import { deleteKeysInSlots } from '../delete-keys.ts';
import type { Context } from '../node.ts';
import { SHOWS, subcommand, VARIES } from './row.ts';
import { BAD_SLOT, parseSlot } from './slots.ts';

const isSlotNumber = (slot: number): boolean => slot >= 0 && slot < SLOT_COUNT;

export const slotKeyRows: readonly CommandRow<Context>[] = [
  subcommand(
    'countkeysinslot',
    3,
    SHOWS,
    { summary: 'Counts the keys of a slot on this node' },
    (_cluster, { db }, argv) => {
      const slot = parseInteger(argv[2] as string);
      if (slot === undefined) return NOT_AN_INTEGER;
      return isSlotNumber(slot) ? integer(db.countInSlot(slot)) : error('ERR Invalid slot');
    },
  ),
  subcommand(
    'flushslot',
    -3,
    ['write', 'admin', 'no_async_loading'],
    {
      summary: 'Deletes the keys of a slot',
      complexity: 'O(N) for N keys in the slot',
      categories: ['keyspace'],
      since: 'valkey-9.0.0',
    },
    (_cluster, context, argv) => {
      const slot = parseSlot(argv[2] as string);
      if (slot === undefined) return BAD_SLOT;
      if (argv.length > 4) return unknownSubcommand('CLUSTER', argv[1] as string);
      if (argv.length === 4 && !/^a?sync$/i.test(argv[3] as string)) return SYNTAX_ERROR;
      // The deletions propagate as DEL.
      context.preventPropagation();
      deleteKeysInSlots(context.node, [slot], true);
      return OK;
    },
  ),
  subcommand(
    'getkeysinslot',
    4,
    SHOWS,
    {
      summary: 'Returns keys of a slot on this node',
      complexity: 'O(log(N)) where N is the number of requested keys',
      tips: VARIES,
    },
    (_cluster, { db }, argv) => {
      const slot = parseInteger(argv[2] as string);
      const count = parseInteger(argv[3] as string);
      if (slot === undefined || count === undefined) return NOT_AN_INTEGER;
      if (!isSlotNumber(slot) || count < 0) return error('ERR Invalid slot or number of keys');
      return bulks(db.keysInSlot(slot, count)).array();
    },
  ),
  subcommand(
    'keyslot',
    3,
    SHOWS,
    {
      summary: 'Returns the slot of a key',
      complexity: 'O(N) where N is the number of bytes in the key',
    },
    (_cluster, _context, argv) => integer(keySlot(argv[2] as string)),
  ),
];
