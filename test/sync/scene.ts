/** A source, a target, and runs of `sync` and `verify` between them in this process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rendered } from '../../src/core/render.ts';
import type { TribEvent } from '../../src/events/events.ts';
import { failover } from '../../src/operations/failover/run.ts';
import { reshard } from '../../src/operations/reshard/run.ts';
import { releaseSource, type SyncOptions, sync } from '../../src/operations/sync/run.ts';
import { type VerifyOptions, verify } from '../../src/operations/verify/run.ts';
import { defaultMoveOptions, type Engine } from '../../src/plan/plan.ts';
import type { SyncResult, Verification } from '../../src/plan/reports.ts';
import {
  type ClusterOptions,
  startCluster,
  type TestCluster,
  type TestNode,
} from '../../src/testing/index.ts';
import { needs, on, type TestEngine } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';
import { Client } from './client.ts';
import { differences } from './contents.ts';

type Nodes = readonly { readonly port: number }[];

export class Scene<Source extends { stop(): Promise<void> }> implements AsyncDisposable {
  readonly source: Source;
  readonly target: TestCluster;
  readonly sourceNodes: Nodes;
  /** Clients of the source and of the target. */
  readonly from: Client;
  readonly to: Client;
  readonly dir = mkdtempSync(join(tmpdir(), 'trib-sync-'));
  /** Of all runs. */
  readonly notes: string[] = [];
  /** Keys that all runs have written. */
  written = 0;
  #following: { readonly stop: AbortController; readonly ended: Promise<unknown> } | undefined;
  #syncedMs = 0;

  constructor(source: Source, sourceNodes: Nodes, target: TestCluster) {
    this.source = source;
    this.target = target;
    this.sourceNodes = sourceNodes;
    this.from = new Client(sourceNodes);
    this.to = new Client(target.nodes);
  }

  /** The arguments that name both sides. */
  get words(): string[] {
    const list = (nodes: Nodes): string => nodes.map(({ port }) => `127.0.0.1:${port}`).join();
    return [list(this.target.nodes), '--from', list(this.sourceNodes)];
  }

  get #ends(): Pick<SyncOptions, 'seeds' | 'source'> {
    return {
      seeds: this.target.addresses,
      source: this.sourceNodes.map(({ port }) => ({ host: '127.0.0.1', port })),
    };
  }

  /** As --once, unless the options say otherwise. */
  async sync(
    options: Partial<SyncOptions> = {},
    onEvent?: (event: TribEvent) => unknown,
  ): Promise<SyncResult | undefined> {
    let result: SyncResult | undefined;
    for await (const event of sync({ ...this.#ends, stateDir: this.dir, until: 'caught-up', ...options })) {
      if (event.type === 'note') this.notes.push(rendered(event.message));
      if (event.type === 'keys-written') this.written += event.keys;
      if (event.type === 'sync-progress')
        this.#syncedMs = event.lagMs === null ? 0 : performance.now() - event.lagMs;
      if (event.type === 'synced') result = event;
      await onEvent?.(event);
    }
    return result;
  }

  /** Starts a sync that runs until `stopFollowing`, and waits until it has caught up. */
  follow(options: Partial<SyncOptions> = {}): Promise<void> {
    const stop = new AbortController();
    this.#following = { stop, ended: this.sync({ ...options, until: 'stopped', signal: stop.signal }) };
    return this.caughtUp();
  }

  /** Waits until the sync reports that the target has all writes so far. Throws its error. */
  async caughtUp(): Promise<void> {
    // The lag is rounded, and its event takes a moment.
    const goalMs = performance.now() + 20;
    let hasEnded = false;
    const ended = this.#following?.ended.finally(() => {
      hasEnded = true;
    });
    await Promise.race([
      ended,
      until(() => hasEnded || this.#syncedMs > goalMs, 'the sync to catch up', 60_000),
    ]);
  }

  async stopFollowing(): Promise<void> {
    this.#following?.stop.abort();
    await this.#following?.ended;
    this.#following = undefined;
  }

  async verify(options: Partial<VerifyOptions> = {}): Promise<Verification> {
    for await (const event of verify({ ...this.#ends, maxLagMs: 0, ttlToleranceMs: 0, ...options }))
      if (event.type === 'verified') return event;
    throw new Error('verify had no result');
  }

  /** Compares both sides, when a running sync has caught up. */
  async differences(): Promise<string[]> {
    if (this.#following !== undefined) await this.caughtUp();
    return differences(this.sourceNodes, this.target.nodes);
  }

  /** Writes key:0, key:1 and so on to the source. */
  async fill(count: number, value = 'first'): Promise<void> {
    await Promise.all(
      Array.from({ length: count }, (_, index) => this.from.call('SET', `key:${index}`, value)),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopFollowing().catch(() => {});
    for (const client of [this.from, this.to]) client[Symbol.dispose]();
    await Promise.all([this.source.stop(), this.target.stop()]);
    rmSync(this.dir, { recursive: true, force: true });
  }
}

type Shape = Omit<ClusterOptions, 'engine'>;
export type Engines = readonly [source: TestEngine, target: TestEngine];

/** Options for a block whose tests run at once on real servers: each waits two seconds until its cluster accepts writes. */
export function sideBySide(engines: Engines): { tags: string[]; concurrent: boolean } {
  const { tags } = needs(...engines);
  return { tags, concurrent: tags.length > 0 };
}

export function clusterOn(engine: TestEngine, { config, ...shape }: Shape = {}): Promise<TestCluster> {
  return startCluster({ ...on(engine), ...shape, config: { 'repl-diskless-sync-delay': '0', ...config } });
}

export async function fromCluster(
  [from, to]: Engines,
  source?: Shape,
  target?: Shape,
): Promise<Scene<TestCluster>> {
  const clusters = await Promise.all([clusterOn(from, source), clusterOn(to, target)]);
  return new Scene(clusters[0], clusters[0].nodes, clusters[1]);
}

export async function fromServer(
  [from, to]: Engines,
  directives: string[] = [],
  target?: Shape,
): Promise<Scene<Standalone>> {
  const server = await startStandalone(from, ['--repl-diskless-sync-delay', '0', ...directives]);
  return new Scene(server, [server], await clusterOn(to, target));
}

export async function moveSlots(from: TestNode, to: TestNode, slots: number, engine: Engine): Promise<void> {
  const request = () => ({
    slots,
    sourceIds: [from.id],
    targetId: to.id,
    options: { ...defaultMoveOptions, engine },
  });
  for await (const _ of reshard({ seeds: [from], request }));
}

/** Lets a replica take over, and waits for it. */
export async function handOver(cluster: TestCluster, master: TestNode): Promise<void> {
  const request = () => ({ replicaId: cluster.replicasOf(master)[0]?.id ?? '', way: 'manual' }) as const;
  for await (const _ of failover({ seeds: [master], request }));
  await cluster.refresh();
}

export async function infoOf(node: TestNode, name: string): Promise<string> {
  return new RegExp(`^${name}:(.*)\r$`, 'm').exec(String(await node.call('INFO', 'everything')))?.[1] ?? '';
}

/** Releases a source, and returns the warnings. */
export async function release(...nodes: Nodes): Promise<string[]> {
  const notes: string[] = [];
  for await (const event of releaseSource({ source: nodes.map(({ port }) => ({ host: '127.0.0.1', port })) }))
    if (event.type === 'note') notes.push(rendered(event.message));
  return notes;
}
