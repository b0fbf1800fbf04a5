/** Reads a whole file or stream up to a limit. It counts what arrives, because a pipe or a device has no size. */

import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { enforce, type Limit } from './limits.ts';

const chunkBytes = 64 * 1024;

/**
 * Reads the file at a path, or a stream. If the limit depends on the contents, `limit` gets the chunks so far and their
 * size. Throws an OverLimit, or the error of the source.
 */
export async function readLimited(
  source: string | AsyncIterable<Buffer>,
  limit: Limit | ((chunks: readonly Buffer[], size: number) => Limit),
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of typeof source === 'string' ? createReadStream(source) : source) {
    chunks.push(chunk);
    size += chunk.length;
    enforce(typeof limit === 'function' ? limit(chunks, size) : limit, size);
  }
  return Buffer.concat(chunks);
}

/** Reads the file at a path, or a descriptor. Throws an OverLimit or an error of the system. */
export function readLimitedSync(source: string | number, limit: Limit): Buffer {
  const file = typeof source === 'string' ? openSync(source, 'r') : source;
  try {
    const chunk = Buffer.allocUnsafe(chunkBytes);
    const chunks: Buffer[] = [];
    let size = 0;
    for (let count = readSync(file, chunk); count > 0; count = readSync(file, chunk)) {
      size += count;
      enforce(limit, size);
      chunks.push(Buffer.from(chunk.subarray(0, count)));
    }
    return Buffer.concat(chunks);
  } finally {
    if (file !== source) closeSync(file);
  }
}
