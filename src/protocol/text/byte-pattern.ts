/** Translates a pattern in which \xNN means a byte, as in printed names, into one that servers understand. In latin1. */

/** One byte of a pattern: in hexadecimal, escaped or plain. */
const byte = String.raw`\\x[\da-fA-F]{2}|\\.|.`;
const inHex = /^\\x../;
const classOrByte = new RegExp(String.raw`(\[\^?)((?:\\.|[^\]])*)|${byte}`, 'gs');
const rangeOrByte = new RegExp(`(${byte})(?:-(${byte}))?`, 'gs');

export function withBytes(pattern: string): string {
  return pattern.replace(classOrByte, (whole, opening?: string, members = '') =>
    opening === undefined ? spelledOut(whole, whole) : opening + members.replace(rangeOrByte, spelledOut),
  );
}

/** Lists each byte of a range: servers allow no escapes at its ends, and most sort the bytes from 128 on before 0. */
function spelledOut(whole: string, first: string, last = first): string {
  if (!inHex.test(first) && !inHex.test(last)) return whole;
  const ends = [first, last].map(codeOf);
  const [low, high] = [Math.min(...ends), Math.max(...ends)];
  return Array.from({ length: high - low + 1 }, (_, at) => `\\${String.fromCharCode(low + at)}`).join('');
}

function codeOf(text: string): number {
  return inHex.test(text) ? Number.parseInt(text.slice(2), 16) : text.charCodeAt(text.length - 1);
}
