/** Finds the end of raw replies, RESP2 and RESP3, without decoding them. */

/**
 * Returns the end of the reply that begins at `start`, or -1 if it is incomplete. `text` is latin1. Works for any
 * nesting depth.
 */
export function replyEnd(text: string, start: number): number {
  let end = start;
  for (let missing = 1; missing > 0; missing--) {
    const lineEnd = text.indexOf('\r\n', end);
    if (lineEnd < 0) return -1;
    const kind = text[end] ?? '';
    const count = Number(text.slice(end + 1, lineEnd));
    end = lineEnd + 2;
    if ('$=!'.includes(kind)) {
      if (count >= 0) end += count + 2;
      if (end > text.length) return -1;
    } else if ('*~>%|'.includes(kind)) {
      // An attribute precedes the reply that it describes.
      missing += Math.max(0, count) * ('%|'.includes(kind) ? 2 : 1) + (kind === '|' ? 1 : 0);
    }
  }
  return end;
}
