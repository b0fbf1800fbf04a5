/** Reads replies in which the names and the values of fields alternate. */

/** Empty if the reply is no list. */
export function fieldsOf(words: unknown): Map<string, string> {
  const fields = new Map<string, string>();
  if (!Array.isArray(words)) return fields;
  for (let at = 0; at + 1 < words.length; at += 2) fields.set(String(words[at]), String(words[at + 1] ?? ''));
  return fields;
}
