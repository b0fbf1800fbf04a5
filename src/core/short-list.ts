/** Shortens a list to one line. */

/** A line of 80 columns, after an indent. */
const maxLength = 76;

/** "a, b and 12 more". The first item is always there. */
export function shortList(items: readonly string[], separator = ', '): string {
  const whole = items.join(separator);
  if (whole.length <= maxLength || items.length === 1) return whole;
  const first = (count: number): string =>
    `${items.slice(0, count).join(separator)} and ${items.length - count} more`;
  let count = 1;
  while (first(count + 1).length <= maxLength) count++;
  return first(count);
}
