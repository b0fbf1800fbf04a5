/** Lists the names of keys in a message. Pure. */

const maxKeysShown = 50;

/** One line per name, and one with the number of omitted names. */
export function keyLines(names: readonly string[], count = names.length, most = maxKeysShown): string[] {
  const shown = names.slice(0, most).map((name) => `    - ${name}`);
  const more = count - shown.length;
  return more > 0 ? [...shown, `    and ${more} more`] : shown;
}
