/** Makes transcripts reproducible: replaces ids and ports, and removes lines and waits that depend on timing. */

/** `ports` are in the order of the nodes, which are numbered from 7001; `ids` are by port. */
export function normalise(text: string, ports: readonly number[], ids: ReadonlyMap<number, string>): string {
  let normal = text;
  for (const [index, port] of ports.entries()) {
    const id = ids.get(port);
    if (id !== undefined) {
      normal = normal
        .replaceAll(id, `<id of ${7001 + index}>`)
        .replaceAll(`${id.slice(0, 8)}...`, `<${7001 + index}>...`);
    }
    normal = normal
      .replaceAll(`:${port + 10000}`, `:${17001 + index}`)
      .replaceAll(new RegExp(`(?<=[: ])${port}\\b(?! slots|-\\d)`, 'g'), String(7001 + index));
  }
  return normal
    .split('\n')
    .filter(
      (line) =>
        !/^\[WARNING\] (Replica|Clients|The bus port)|^\[NOTE\] (\d+% done|Throttling|The plan (moves|copies)|Replicas that are still|New masters accept)/.test(
          line,
        ),
    )
    .map((line) => line.replace(/^\.+$/, '...'))
    .join('\n');
}
