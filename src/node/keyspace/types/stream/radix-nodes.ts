/**
 * Computes how many nodes Redis's radix tree has for a stream, for XINFO: compressed runs, branches and leaves.
 * Source: Redis rax.c.
 */
import { idBytes, type StreamId } from '../../../../protocol/text/stream-id.ts';

const KEY_BYTES = 16;

/** `ids` must be sorted. The tree has one node if it is empty. */
export function radixNodes(ids: readonly StreamId[]): number {
  const keys = ids.map(idBytes);
  return keys.length === 0 ? 1 : nodesOf(keys, 0, keys.length, 0);
}

/** Nodes for the keys [first, end), which have a common prefix of `depth` bytes. The range must not be empty. */
function nodesOf(keys: readonly string[], first: number, end: number, depth: number): number {
  const common = commonBytes(keys[first] as string, keys[end - 1] as string, depth);
  let nodes = (common > depth ? 1 : 0) + 1;
  if (common === KEY_BYTES) return nodes;
  for (let start = first; start < end;) {
    const byte = keys[start]?.charCodeAt(common);
    let next = start + 1;
    while (next < end && keys[next]?.charCodeAt(common) === byte) next++;
    nodes += nodesOf(keys, start, next, common + 1);
    start = next;
  }
  return nodes;
}

/** The keys are sorted, so the prefix of the first and last one is common to all. */
function commonBytes(a: string, b: string, from: number): number {
  let at = from;
  while (at < KEY_BYTES && a.charCodeAt(at) === b.charCodeAt(at)) at++;
  return at;
}
