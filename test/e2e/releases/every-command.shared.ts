/**
 * Runs every command that connects on each release, on a cluster with data and applications. Each family of releases
 * has a file, so that the workers share them. `npm run test:long -- patches` takes early patch levels instead.
 */
import { it } from 'vitest';
import {
  describeOn,
  earlyServers,
  knownServers,
  type RealServer,
  titleOf,
} from '../../helpers/servers/engines.ts';
import { runRow } from './row.ts';
import { Site } from './site.ts';
import { table } from './table.ts';

type Family = 'older Redis' | 'newer Redis' | 'Valkey';

function familyOf(server: RealServer): Family {
  if (server.startsWith('valkey')) return 'Valkey';
  return /^Redis (6\.|7\.[02])/.test(titleOf(server)) ? 'older Redis' : 'newer Redis';
}

export function describeEveryCommand(family: Family): void {
  const servers = process.env['TRIB_PATCHES'] === 'early' ? earlyServers : knownServers;
  const ofFamily = servers.filter((server) => familyOf(server) === family);
  describeOn(ofFamily, (engine) => {
    // One test, because each row finds the cluster as the previous one has left it.
    it('No command harms a server, a key or an application', { timeout: 600_000 }, async () => {
      const site = await Site.start(engine);
      let keys = await site.keys();
      for (const row of table) {
        keys = await runRow(site, row, keys).catch((cause) => {
          throw new Error(`The row "${row.name}" has failed.`, { cause });
        });
      }
    });
  });
}
