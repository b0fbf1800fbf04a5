/** Runs every command that only looks, and every dry run, against full caches, and measures what they cost. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import manifest from '../../../oclif.manifest.json' with { type: 'json' };
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { ownerPorts } from '../../helpers/data/dataset.ts';
import { expectDone, trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../../helpers/servers/clusters.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import type { Standalone } from '../../helpers/servers/standalone.ts';
import { fieldOf, startStandalone } from '../../helpers/servers/standalone.ts';
import { connecting, members } from './commands.ts';
import { added, replacement, second, tagOf } from './site.ts';
import { countLoad, wordsOf } from './uses.ts';

const maxBytes = 500_000;
const monitoring = [['PING'], ['CLUSTER', 'INFO'], ['CLUSTER', 'NODES']];
const value = 'x'.repeat(200);

/** CLUSTER has three masters with replicas, SECOND is one master with all slots, and OUTSIDE is no cluster. */
const looking = [
  'check CLUSTER',
  'check CLUSTER --search-multiple-owners',
  'check SECOND --search-multiple-owners',
  'check CLUSTER --prometheus',
  'info CLUSTER',
  'nodes CLUSTER',
  'slots CLUSTER',
  'slots SECOND',
  'wait CLUSTER',
  'watch CLUSTER --once',
  'pace CLUSTER',
  'export CLUSTER',
  'diff DIR/cluster.yaml',
  'locate CLUSTER a',
  'keys CLUSTER --count',
  'keys CLUSTER --biggest 3',
  'keys CLUSTER --by-prefix',
  'keys CLUSTER --no-ttl --count',
  'keys CLUSTER --hottest 3 --monitor --measure 1',
  'top CLUSTER --measure 1',
  'slowlog CLUSTER',
  'clients CLUSTER',
  'config diff CLUSTER',
  'acl diff CLUSTER',
  'verify SECOND --from CLUSTER',
];

const dryRuns = [
  'reshard CLUSTER --from #0 --to #1 --slots 5000 --allow-eviction',
  'reshard CLUSTER --from #0 --to #1 --slots 5000 --allow-eviction --engine migrate',
  'rebalance CLUSTER --weight #0=2 --allow-eviction',
  'rebalance CLUSTER --weight #0=2 --allow-eviction --by keys',
  'rebalance CLUSTER --weight #0=2 --allow-eviction --by memory',
  'drain CLUSTER #0 --allow-eviction --allow-downtime',
  'del-node CLUSTER #0 --drain --with-replicas --allow-eviction --allow-downtime',
  `scale CLUSTER --remove #0 --add #${added},#${replacement} --allow-eviction`,
  `scale CLUSTER --add #${added},#${replacement} --copy-setup`,
  `scale SECOND --add #${added}`,
  'fix CLUSTER',
  'fix SECOND',
  'apply DIR/plan.json CLUSTER --allow-eviction',
  'resume CLUSTER',
  `add-node #${added} CLUSTER --replica --master-id #0`,
  `replace-node CLUSTER #0 #${added}`,
  'replicate CLUSTER #3 #1',
  'failover CLUSTER #3',
  'restart CLUSTER',
  'create #0 #1 #2 #3 #4 #5 --replicas 1 --if-not-exists',
  'set-timeout CLUSTER 4000',
  'config set CLUSTER hz 20',
  'acl sync CLUSTER --from #0',
  'delete-keys CLUSTER --match *',
  'restore DIR/backup CLUSTER --replace --allow-eviction',
  'import CLUSTER --from OUTSIDE --copy --replace --allow-eviction',
  'sync SECOND --from CLUSTER --cutover --replace-target --allow-eviction',
].map((line) => `${line} --dry-run`);

const syncFromOutside = 'sync CLUSTER --from OUTSIDE --cutover --replace-target --allow-eviction --dry-run';

/** With cluster-slot-stats-enabled, these work, or get longer replies. */
const withCounters = [
  'slots CLUSTER --heat --measure 1',
  'slots SECOND --heat --measure 1',
  'rebalance CLUSTER --by cpu --measure 1 --allow-eviction --dry-run',
  ...[...looking, ...dryRuns].filter((line) =>
    /^(check|slots|fix|reshard|rebalance|drain|scale) /.test(line),
  ),
];

/** The caches differ in their keys and their limits, and there is no plan to resume. */
const exitCodes: Readonly<Record<string, number>> = {
  'verify SECOND --from CLUSTER': 1,
  'config diff CLUSTER': 1,
  'resume CLUSTER --dry-run': 2,
};

class Cache {
  readonly #connection: RawConnection;
  readonly #slots: readonly number[];
  #written = 0;
  #limitBytes = 0;
  #evictedKeys = 0;

  constructor(connection: RawConnection, slots: Iterable<number>) {
    this.#connection = connection;
    this.#slots = [...slots];
  }

  async write(count: number): Promise<void> {
    for (let done = 0; done < count; done += 50)
      await this.#connection.pipeline(Array.from({ length: 50 }, () => ['SET', this.#nextKey(), value]));
  }

  /**
   * Fills the cache until it evicts at its highest use so far, and then leaves it the room that a command may take.
   * RESETSTAT frees the latency statistics, so trib pays for those of each command that is not
   * part of any monitoring.
   */
  async fill(): Promise<void> {
    await this.#connection.text('CONFIG', 'RESETSTAT');
    await this.#connection.pipeline(monitoring);
    const fullBytes = await this.#field('used_memory_peak');
    await this.#connection.text('CONFIG', 'SET', 'maxmemory', fullBytes);
    while ((await this.#field('evicted_keys')) === 0) await this.write(100);
    this.#limitBytes = fullBytes + maxBytes;
    await this.#connection.text('CONFIG', 'SET', 'maxmemory', this.#limitBytes);
    this.#evictedKeys = await this.#field('evicted_keys');
  }

  /** A long reply evicts keys only if a client sends a command before it is written, but always shows in the peak. */
  async excess(): Promise<{ evictedKeys: number; bytes: number }> {
    const evictedKeys = (await this.#field('evicted_keys')) - this.#evictedKeys;
    const over = (await this.#field('used_memory_peak')) - this.#limitBytes;
    return { evictedKeys, bytes: Math.max(0, over) };
  }

  close(): void {
    this.#connection.close();
  }

  #nextKey(): string {
    return `{${tagOf(this.#slots[this.#written % this.#slots.length] ?? 0)}}page:${this.#written++}`;
  }

  async #field(name: string): Promise<number> {
    return Number(fieldOf(await this.#connection.text('INFO'), name));
  }
}

it('Each command that looks or has a dry run has a line', () => {
  const commandsIn = (lines: string[]) => [...new Set(lines.map((line) => line.split(' ')[0]))].sort();
  const haveDryRun = Object.entries(manifest.commands).filter(([, { flags }]) => 'dry-run' in flags);
  expect(commandsIn(dryRuns)).toEqual(haveDryRun.map(([name]) => name).sort());
  // A backup takes snapshots on purpose, and a call sends whatever it is given.
  expect(commandsIn([...looking, ...dryRuns, 'backup', 'call'])).toEqual(connecting);
});

describeOn(['redis-8.8', 'valkey-9'], (engine) => {
  let live: LiveCluster;
  let source: Standalone;
  const caches: Cache[] = [];
  const words = (line: string): string[] =>
    wordsOf({ live, source, seeds: live.seed, addressOf: (index) => live.addresses[index] ?? '' }, line);

  async function expectCheap(line: string): Promise<string> {
    await Promise.all(caches.map((cache) => cache.fill()));
    const ran = await trib(words(line));
    const costs = await Promise.all(caches.map((cache) => cache.excess()));
    expect(ran.code, ran.stdout + ran.stderr).toBe(exitCodes[line] ?? 0);
    expect(costs).toEqual(caches.map(() => ({ evictedKeys: 0, bytes: 0 })));
    return ran.stdout + ran.stderr;
  }

  beforeAll(async () => {
    const policy = ['maxmemory-policy', 'allkeys-lru'] as const;
    // A backlog that is still growing would evict keys for the evictions that it records.
    const directives = [policy, ['repl-backlog-size', '16kb'], ['repl-diskless-sync-delay', '0']] as const;
    live = await startCluster(members, { engine, replicas: 1, spares: 5, nodeTimeoutMs: 15_000, directives });
    source = await startStandalone(engine, [`--${policy[0]}`, policy[1]]);
    await expectDone(...words('create SECOND --allow-few-masters --yes'));
    await expectDone(...words('backup CLUSTER DIR/backup'));
    for (const port of [...[0, 1, 2, second].map((index) => live.ports[index] ?? 0), source.port]) {
      const owners = port === source.port ? [port] : await ownerPorts(port);
      const slots = [...owners.keys()].filter((slot) => owners[slot] === port);
      caches.push(new Cache(await RawConnection.open(port), slots));
    }
    await Promise.all(caches.map((cache) => cache.write(20_000)));
    writeFileSync(join(live.dir, 'cluster.yaml'), await expectDone(...words('export CLUSTER')));
    await expectDone(...words('reshard CLUSTER --range 0-4999 --to #1 --dry-run --plan DIR/plan.json'));
  }, 120_000);
  afterAll(async () => {
    for (const cache of caches) cache.close();
    await Promise.all([live.stop(), source.stop()]);
  });

  it.each([...looking, ...dryRuns])('%s costs less than 0.5 MB', async (line) => {
    await expectCheap(line);
  });

  it('a dry run of sync watches a full source only if it has a backlog', async () => {
    expect(await expectCheap(syncFromOutside)).toMatch(/did not watch.*backlog.*evict keys/);
    expect(await source.info('repl_backlog_active')).toBe('0');
    await source.client.text('CONFIG', 'SET', 'repl-backlog-size', '16kb', 'repl-diskless-sync-delay', 0);
    await using replica = await startStandalone(engine, ['--replicaof', '127.0.0.1', String(source.port)]);
    await replica.untilInfo('master_link_status', 'up');
    expect(await expectCheap(syncFromOutside)).toContain('Watching the writes');
  });

  it.each(withCounters)('%s costs less than 0.5 MB with the load counters of slots', async (line) => {
    await countLoad({ live });
    await expectCheap(line);
  });
});
