/** Shortens a node ID or a run ID for a message. */
export function shortId(id: string): string {
  return `${id.slice(0, 8)}...`;
}
