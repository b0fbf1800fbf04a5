/** Writes a number or a list with its noun. */

/** "1 slot", "3 slots" */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${count} ${count === 1 ? noun : plural}`;
}

/** "database 1", "databases 1, 2" */
export function listOf(noun: string, items: readonly (string | number)[]): string {
  return `${noun}${items.length > 1 ? 's' : ''} ${items.join(', ')}`;
}
