/** Reads replies in which the names and the values of fields alternate. */

/** Empty if the reply is no list. */
export function fieldsOf(words: unknown, encoding: BufferEncoding = 'utf8'): Map<string, string> {
  const fields = new Map<string, string>();
  if (!Array.isArray(words)) return fields;
  const textOf = (word: unknown): string =>
    Buffer.isBuffer(word) ? word.toString(encoding) : String((word as string | null) ?? '');
  for (let at = 0; at + 1 < words.length; at += 2) fields.set(String(words[at]), textOf(words[at + 1]));
  return fields;
}
