/** Flags that choose keys, for `trib keys` and `trib delete-keys`. */
import { boolean, string } from '@oclif/core/flags';
import type { FlagsOf } from '../../cli/flags.ts';
import { selectionFlags } from '../../cli/selection-flags.ts';
import type { ChosenKeys } from './run.ts';

export const filterFlags = {
  match: selectionFlags.match,
  exclude: selectionFlags.exclude,
  type: string({ summary: 'Only the keys of this type, such as hash.', helpValue: 'TYPE' }),
  'no-ttl': boolean({ summary: 'Only the keys without a time to live.' }),
  node: string({ summary: 'Only the slots of this master.', helpValue: 'NODE' }),
};

export function chosenKeysOf({
  match,
  exclude,
  type,
  'no-ttl': noTtl,
  node,
}: FlagsOf<typeof filterFlags>): ChosenKeys {
  return { match, exclude, type, noTtl, node };
}
