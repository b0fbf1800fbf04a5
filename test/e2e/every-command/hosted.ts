/**
 * Runs the rows of the table behind an imitation of a hosted service. Each has its usual result, or names
 * what is missing.
 */
import { expect } from 'vitest';
import { compareCopies } from '../../helpers/data/copies.ts';
import { HostedService } from '../../helpers/fakes/hosted-service.ts';
import { Network } from '../../helpers/faults/network.ts';
import { type Ran, trib } from '../../helpers/programs/run.ts';
import type { Site } from './site.ts';

/** The commands that the imitation makes fail, in the order of the table, each with what it names. */
export const refusedRows: readonly string[] = [
  ...['top: INFO', 'rebalance: MIGRATE', 'call: CONFIG', 'config: CONFIG', 'config: CONFIG', 'backup: SYNC'],
  ...['import: MIGRATE', 'import: MIGRATE', 'sync: PSYNC', 'sync: CONFIG', 'sync: PSYNC', 'sync: CONFIG'],
  ...['import: MIGRATE', 'fix: MIGRATE', 'sync: INFO'],
  ...['reshard', 'rebalance', 'apply', 'fix', 'resume'].map((name) => `${name}: MIGRATE`),
  ...['set-timeout: CONFIG', ...['reshard', 'scale', 'drain', 'del-node'].map((name) => `${name}: MIGRATE`)],
];

const missing = /\b(?:CONFIG|DEBUG|P?SYNC|MIGRATE|INFO)\b/;

/**
 * A refused command is added to `refusals`, and then runs without the imitation, because later rows need its
 * result.
 */
export async function runBehindHostedService(site: Site, refusals: string[]): Promise<void> {
  class Hosted extends Network {
    override async trib(words: readonly string[]): Promise<Ran> {
      const before = await site.keys();
      const ran = await super.trib(words);
      const [named] = ran.code === 0 ? [] : (missing.exec(ran.stderr || ran.stdout) ?? []);
      if (named === undefined) return ran;
      refusals.push(`${words[0]}: ${named}`);
      const after = await site.keys();
      for (const place of ['cluster', 'second', 'outside'] as const)
        expect(compareCopies(before[place], after[place], 0), ran.stderr).toEqual([]);
      return trib(words);
    }
  }
  site.network = new Hosted();
  for (const port of site.ports) {
    const proxy = await HostedService.inFrontOf({ port });
    site.onTestFinished(() => proxy[Symbol.dispose]());
    site.network.route(port, proxy.port);
  }
}
