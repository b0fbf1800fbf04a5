/** What the tests of topology.*test.ts share. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LiveCluster } from '../helpers/servers/clusters.ts';

/** Writes a topology file in which n1 to n8 stand for the addresses of the nodes. */
export async function fileOf(live: LiveCluster, name: string, text: string): Promise<string> {
  const file = join(live.dir, name);
  await writeFile(
    file,
    text.replaceAll(/\bn(\d)\b/g, (_, number) => live.addresses[Number(number) - 1] ?? ''),
  );
  return file;
}
