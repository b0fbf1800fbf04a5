/** Servers that Sentinels watch, and the Sentinels, in the test process. */
import { rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Clock, systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import type { NodeOptions } from '../../node/node.ts';
import type { Master } from '../../node/sentinel/machine/instances.ts';
import type { Periods } from '../../node/sentinel/machine/periods.ts';
import { MASTER_NAME } from '../../operations/up/group.ts';
import { InProcessNode, type InProcessNodeOptions } from '../in-process/node.ts';

/** A server that keeps its master when it restarts, as one whose configuration file Sentinels rewrite. */
export class WatchedServer extends InProcessNode {
  #master: { readonly host: string; readonly port: number } | undefined;

  constructor(options: InProcessNodeOptions, master: InProcessNode | undefined) {
    super(options);
    this.#master = master;
  }

  override async kill(): Promise<void> {
    if (this.isRunning) this.#master = this.parts.replication.master;
    await super.kill();
  }

  override async failover(): Promise<void> {
    throw new TribError(
      'usage',
      'The Sentinels choose the replica that takes over: use failover() of the group.',
    );
  }

  override startOptions(data?: Buffer): NodeOptions {
    const options = super.startOptions(data);
    if (this.#master === undefined) return options;
    const { host, port } = this.#master;
    return { ...options, config: { ...options.config, replicaof: `${host} ${port}` } };
  }
}

/** Shorter than the defaults, so that a failover takes less than a second. */
const periods: Partial<Periods> = {
  'info-period': 500,
  'ask-period': 100,
  'publish-period': 200,
};

/** A Sentinel reads its clock at least every 100 ms, unless the event loop is blocked. */
const longestStepMs = 150;
/** What a block counts for. With 0, time would stand still in a test that blocks each turn. */
const blockedStepMs = 20;

/**
 * A clock that does not count the time in which the event loop is blocked, by a test or a debugger. Otherwise a Sentinel
 * would find the INFO of the replicas too old to promote one, or enter TILT mode.
 */
function unblockedClock(): Clock {
  let readMs = systemClock.monotonicMs();
  let blockedMs = 0;
  const nowMs = (): number => {
    const stepMs = systemClock.monotonicMs() - readMs;
    readMs += stepMs;
    if (stepMs > longestStepMs) blockedMs += Math.floor(stepMs) - blockedStepMs;
    return systemClock.nowMs() - blockedMs;
  };
  return { ...systemClock, nowMs };
}

export class SentinelNode extends InProcessNode {
  /** A Sentinel saves its state there and needs the file. */
  readonly #file: string;

  /** `text`: its configuration. */
  constructor(options: InProcessNodeOptions, text: string) {
    super({ ...options, isOpen: true, clock: unblockedClock() });
    this.#file = join(tmpdir(), `trib-testing-${process.pid}-${options.port}-sentinel.conf`);
    writeFileSync(this.#file, text, { mode: 0o600 });
  }

  /** The master that it watches, as it sees it. */
  get watched(): Master {
    const master = this.parts.sentinel?.core.masters.get(MASTER_NAME);
    if (master !== undefined) return master;
    throw new TribError('failed', `${this.address} no longer watches ${MASTER_NAME}.`);
  }

  override startOptions(): NodeOptions {
    return { argv: [this.#file, '--sentinel'] };
  }

  override async start(): Promise<void> {
    await super.start();
    Object.assign(this.parts.sentinel?.core.periods ?? {}, periods);
  }

  override async stop(): Promise<void> {
    await super.stop();
    rmSync(this.#file, { force: true });
  }
}
