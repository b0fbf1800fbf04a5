/** Keeps one guard for each master that receives keys during a plan. */
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { type GuardOptions, TargetGuard } from './target-guard.ts';

export class Guards {
  readonly #pool: ClientPool;
  readonly #options: GuardOptions;
  readonly #guards = new Map<string, TargetGuard>();

  constructor(pool: ClientPool, options: GuardOptions) {
    this.#pool = pool.withoutRetries();
    this.#options = options;
  }

  of(target: Peer): TargetGuard {
    return this.#guards.getOrInsertComputed(
      target.id,
      () => new TargetGuard(target, this.#pool, this.#options),
    );
  }

  get all(): TargetGuard[] {
    return [...this.#guards.values()];
  }

  close(): void {
    for (const { spotCheck } of this.all) spotCheck.close();
    this.#pool.close();
  }
}
