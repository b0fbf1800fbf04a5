/** What trib says about a bus port that was given as an address. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../src/testing/index.ts';
import { trib } from '../../helpers/programs/run.ts';
import { openTerminal } from '../../helpers/programs/terminal.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { startServers } from '../../helpers/servers/servers.ts';

describeOn(['bundled', 'redis-server'], (engine) => {
  it('a terminal names the client port first, and other output does not', async () => {
    await using servers = await startServers([engine]);
    const port = servers.nodes[0]?.port ?? 0;
    const bus = `127.0.0.1:${port + 10_000}`;
    const terminal = await openTerminal({ columns: 80 });
    try {
      expect(await terminal.run(`trib check ${bus}`)).toContain(
        `${port + 10_000} is likely a bus port. Try the client port: 127.0.0.1:${port}\n  Something accepts connections`,
      );
      expect(terminal.exitCode()).toBe(3);
      for (const line of [`trib check ${bus} --json`, `trib --cluster check ${bus}`])
        expect(await terminal.run(`clear; ${line}`)).not.toContain('bus port');
      expect((await trib(['check', bus])).stderr).toMatch(/\.\nSomething accepts connections[^\n]*\n$/);
      await using cluster = await startCluster();
      const added = `clear; trib add-node ${bus} ${cluster.nodes[0]?.address} --yes`;
      expect(await terminal.run(added)).toContain('is likely a bus port');
      await servers.kill(0);
      expect(await terminal.run(`clear; trib check ${bus}`)).not.toContain('bus port');
    } finally {
      await terminal.close();
    }
  });
});
