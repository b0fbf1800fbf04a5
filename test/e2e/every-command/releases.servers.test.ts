/**
 * Runs every command that connects on each release, on a cluster with data and applications.
 * `.ci/run` takes three releases, and `npm run test:long -- patches` takes early patch levels instead.
 */

import { describe, expect, inject, it, type TestContext } from 'vitest';
import {
  allServers,
  earlyServers,
  knownServers,
  needs,
  type RealServer,
  titleOf,
} from '../../helpers/servers/engines.ts';
import { releasesInBetween } from '../../tiers/needs.ts';
import { addAdministrator, furtherRules } from './administrator.ts';
import { refusedRows, runBehindHostedService } from './hosted.ts';
import { runRow } from './row.ts';
import { Site } from './site.ts';
import { table } from './table.ts';

const releases = inject('mode') === 'ci' ? allServers : knownServers;
const servers = process.env['TRIB_PATCHES'] === 'early' ? earlyServers : releases;
/** A release waits for half of its time, and no row depends on an election after a node timeout. */
const lanes = 3;
/** Sites start one after the other, because two could choose the same free port. */
let lastStart: Promise<unknown> = Promise.resolve();

/** One test, because each row finds the cluster as the previous one has left it. */
async function runTable(
  engine: RealServer,
  { onTestFinished }: TestContext,
  prepare?: (site: Site) => Promise<void>,
): Promise<void> {
  const starting = lastStart.then(() => Site.start(engine, onTestFinished));
  lastStart = Promise.allSettled([starting]);
  const site = await starting;
  await prepare?.(site);
  let keys = await site.keys();
  for (const row of table) {
    keys = await runRow(site, row, keys).catch((cause) => {
      throw new Error(`The row "${row.name}" has failed: ${cause}`, { cause });
    });
  }
}

/** A suite without tests fails, so the lanes get only the releases that have one. */
const tested = servers.filter(
  (engine) => !releasesInBetween(servers).includes(engine) || ['redis-8.8', 'redis-7.2'].includes(engine),
);

for (let lane = 0; lane < lanes; lane++)
  describe.concurrent('No command harms a server, a key or an application', () => {
    for (const engine of tested.filter((_, index) => index % lanes === lane)) {
      // A release takes about four minutes, and over ten on a slow machine beside other test files.
      const options = { ...needs(engine), timeout: 1_200_000, concurrent: false };
      const rule = furtherRules[engine];
      const runs = !releasesInBetween(servers).includes(engine);
      if (runs && rule === undefined) it(`on ${titleOf(engine)}`, options, (test) => runTable(engine, test));
      else if (runs && rule !== undefined)
        it(`on ${titleOf(engine)}, as the documented administrator`, options, (test) =>
          runTable(engine, test, (site) => addAdministrator(site, rule)),
        );
      if (inject('mode') === 'ci') continue;
      if (engine === 'redis-8.8')
        it('on a server that is newer than trib', options, (test) =>
          runTable(engine, test, (site) => site.lookNewer()),
        );
      if (engine === 'redis-7.2')
        it('behind an imitation of a hosted service', options, async (test) => {
          const refusals: string[] = [];
          await runTable(engine, test, (site) => runBehindHostedService(site, refusals));
          expect(refusals).toEqual(refusedRows);
        });
    }
  });
