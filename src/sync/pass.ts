/** Makes whole slots equal, a little in each round: first deletes what the source lacks, then copies all its keys. */
import { KeyLister } from '../transfer/live/list-keys.ts';
import { absentFrom } from '../transfer/live/read-keys.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import type { Rescan } from './changes.ts';
import type { Ends } from './ends.ts';
import { copySnapshots, type Snapshotting } from './snapshots.ts';

/** After this time, the keys that have changed meanwhile get their turn. */
const turnMs = 250;

export class Pass {
  readonly rescan: Rescan;
  readonly #onTarget: KeyLister;
  #onSource: KeyLister | undefined;
  #hasUsedSnapshots = false;
  /** The keys of this turn, which the replicas of the target have not confirmed yet. */
  #listed: KeyName[] = [];
  #hasBegunCopy = false;
  isComplete = false;

  constructor(rescan: Rescan, { target, scope }: Ends) {
    this.rescan = rescan;
    this.#onTarget = new KeyLister(target, scope, rescan.sweep);
  }

  /** Follow it with `confirm` or `undo`. Throws a TribError. */
  async advance(parts: Snapshotting): Promise<void> {
    const { clock } = parts.context;
    const endMs = clock.monotonicMs() + turnMs;
    while (!this.isComplete && clock.monotonicMs() < endMs) await this.#next(parts);
    // Record the position for absent keys too: a failover can lose their deletion, and they must then be copied again.
    for (const { position } of await parts.source.survey()) parts.source.onRead(position);
  }

  confirm(): void {
    this.#listed = [];
    this.#hasBegunCopy = false;
  }

  /** Returns the keys that must be copied again. */
  undo(): KeyName[] {
    const listed = this.#listed;
    if (this.#hasBegunCopy) this.#onSource = undefined;
    this.isComplete = false;
    this.confirm();
    return listed;
  }

  async #next(parts: Snapshotting): Promise<void> {
    const { source, scope, copier } = parts;
    const present = await this.#onTarget.next();
    if (present !== undefined) {
      this.#listed.push(...present);
      await copier.copy(await absentFrom(source, present));
    } else if (this.#onSource === undefined) {
      // Unlike a snapshot, SCAN keeps its progress if the next attempt fails too.
      const { copy } = this.rescan;
      const isFirst = !this.#hasUsedSnapshots;
      this.#hasUsedSnapshots = true;
      this.#hasBegunCopy = isFirst;
      this.#onSource = new KeyLister(source, scope, isFirst ? await copySnapshots(copy, parts) : copy);
    } else {
      const names = await this.#onSource.next();
      this.isComplete = names === undefined;
      this.#listed.push(...(names ?? []));
      await copier.copy(names ?? []);
    }
  }
}
