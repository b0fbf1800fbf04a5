// Runs bundled nodes in one process and prints their ports. Exits when standard input ends.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startNode } from '../dist/index.js';

const dir = mkdtempSync(join(tmpdir(), 'trib-bench-'));
const nodes = [];
for (let index = 0; index < Number(process.argv[2]); index++) {
  nodes.push(
    await startNode({
      anyPort: true,
      config: {
        bind: '127.0.0.1',
        save: '""',
        dir,
        'cluster-enabled': 'yes',
        // Each node has a hundredth of a core, and needs longer than the usual 15 s to accept all its links.
        'cluster-node-timeout': '120000',
        'cluster-config-file': `nodes-${index}.conf`,
      },
    }),
  );
}
process.stdout.write(`${JSON.stringify(nodes.map(({ port }) => port))}\n`);
process.stdin.resume();
process.stdin.once('end', async () => {
  await Promise.all(nodes.map((node) => node.close()));
  rmSync(dir, { recursive: true, force: true });
  process.exit(0);
});
