/** Estimates the memory of a key that MEMORY USAGE leaves out. Pure. The numbers were measured on the servers. */
import { type InfoFields, infoKeyCount, infoVolatileKeys } from '../../protocol/text/info.ts';
import { isBundledNode, versionOf } from '../../protocol/text/server-replies.ts';

/** Bytes in the tables of keys, slots and expiry times of `target`, for an average key of `source`. */
export function tableBytesOfKey(source: InfoFields, target: InfoFields): number {
  if (isBundledNode(target)) return 0;
  const volatileShare = infoVolatileKeys(source) / Math.max(1, infoKeyCount(source));
  // Redis 6 has a second copy of each name in its index of slots.
  return (versionOf(target).major < 7 ? 48 : 16) + 32 * volatileShare;
}
