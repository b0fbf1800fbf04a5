import { expect, it, onTestFinished } from 'vitest';
import { BUS_PORT_OFFSET } from '../../src/core/ports.ts';
import { startNode } from '../../src/node/node.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';

/** On Linux; a connection of any program can take a port from here on. */
const firstEphemeralPort = 32_768;

it('anyPort of a cluster node chooses a port whose bus port stays free', async () => {
  const dir = tempDir();
  const node = await startNode({ anyPort: true, config: { dir, 'cluster-enabled': 'yes' } });
  onTestFinished(() => node.close());
  expect(node.port).toBeGreaterThan(0);
  expect(node.port + BUS_PORT_OFFSET).toBeLessThan(firstEphemeralPort);
});
