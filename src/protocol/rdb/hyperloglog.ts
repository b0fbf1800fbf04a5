/** A HyperLogLog is a string whose header caches its count. PFCOUNT writes that cache, although it only reads. */

const countStart = 8;
const headerBytes = 16;
/** "HYLL", the encoding (dense or sparse), and three unused bytes. */
const starts = ['HYLL\0\0\0\0', 'HYLL\x01\0\0\0'];
const firstByte = 'H'.charCodeAt(0);

/** Returns a copy in which the count is zero, or `bytes` itself if it is no HyperLogLog. */
export function withoutCachedCount(bytes: Buffer): Buffer {
  if (
    bytes.length <= headerBytes ||
    bytes[0] !== firstByte ||
    !starts.includes(bytes.latin1Slice(0, countStart))
  )
    return bytes;
  return Buffer.from(bytes).fill(0, countStart, headerBytes);
}
