/**
 * What the tests of workloads.*test.ts share: a cluster that runs a workload, and commands that must raise no
 * alarm.
 */
import { expect } from 'vitest';
import { expectNoErrors } from '../../helpers/data/intact.ts';
import { WorkloadClient } from '../../helpers/data/workload-client.ts';
import type { Workload } from '../../helpers/data/workloads.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { type LiveCluster, slotsOf, startCluster } from '../../helpers/servers/clusters.ts';
import { isRedis6, type TestEngine } from '../../helpers/servers/engines.ts';

export const seed = 20_270_103;
/** The first slots of the first two masters. */
export const slots = [0, 5461].flatMap((first) => Array.from({ length: 12 }, (_, index) => first + index));

export type MoveEngine = 'migrate' | 'atomic';

export class BusyCluster implements AsyncDisposable {
  readonly live: LiveCluster;
  readonly client: WorkloadClient;
  readonly engineFlags: readonly string[];
  /** The flags without which trib would not move these keys. */
  readonly consent: readonly string[];
  /** Matches a warning that is true because of a bug or a limit of the server. */
  trueWarning: RegExp | undefined;
  readonly #workload: Workload;

  private constructor(live: LiveCluster, workload: Workload, engine: MoveEngine | 'auto') {
    this.live = live;
    this.client = new WorkloadClient(workload, { ports: live.ports, slots }, seed);
    this.engineFlags = ['--engine', engine];
    this.consent = ['--yes', ...(workload.evicts === true ? ['--allow-eviction'] : [])];
    this.#workload = workload;
  }

  /** Starts three masters with a replica each. */
  static async start(server: TestEngine, workload: Workload, engine: MoveEngine): Promise<BusyCluster> {
    const live = await startCluster(6, {
      ...{ engine: server, replicas: 1, nodeTimeoutMs: 15_000 },
      directives: [
        // A backlog that grows would take the memory of a small cache.
        ['repl-backlog-size', '64kb'],
        ['repl-diskless-sync-delay', '0'],
        ...(isRedis6(server) ? [] : [['enable-debug-command', 'yes'] as const]),
      ],
    });
    // A replica of Valkey can keep evicted keys. Only the default engine then moves their slots with MIGRATE.
    const mayNeedMigrate = engine === 'atomic' && workload.evicts === true && server === 'valkey-9';
    return new BusyCluster(live, workload, mayNeedMigrate ? 'auto' : engine);
  }

  /** Loads the keys, and starts the application. */
  async open({ withFragile = true } = {}): Promise<void> {
    await this.client.load({ withFragile });
    if (this.#workload.evicts === true) await this.client.fillMemory();
    this.client.start(2);
  }

  /** Runs a command on keys that have expired, and expects no warning, retry or refusal. */
  async run(...words: string[]): Promise<void> {
    await this.client.leaveExpiredKeys();
    await this.runAsItIs(...words);
  }

  async runAsItIs(...words: string[]): Promise<void> {
    const output = await expectDone(...words);
    const alarms = this.client.alarmsIn(output).filter((line) => this.trueWarning?.test(line) !== true);
    expect(alarms, `trib ${words.join(' ')}\n${output.slice(-1500)}`).toEqual([]);
  }

  /** Returns the command that moves slots to the second master. */
  reshard(range: string, flags = this.engineFlags): string[] {
    return [
      'reshard',
      this.live.seed,
      '--range',
      range,
      '--to',
      this.live.idOf(1),
      ...flags,
      ...this.consent,
    ];
  }

  /**
   * Stops the application, and expects that it has lost nothing and that the first master has these slots.
   */
  async expectIntact(slotsOfFirst: string): Promise<void> {
    await this.client.stop();
    expect(await this.client.differences()).toEqual([]);
    expect(await slotsOf(this.live, 0)).toBe(slotsOfFirst);
    await expectNoErrors(this.live.ports[0] ?? 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client[Symbol.asyncDispose]();
    await this.live.stop();
  }
}
