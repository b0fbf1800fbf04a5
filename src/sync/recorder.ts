/** Records for each write in the stream of the source what must be copied again. */

import { escapeControls } from '../core/escape.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import type { Scope } from '../transfer/live/scope.ts';
import { allSlots } from '../transfer/live/shard.ts';
import type { Changes } from './changes.ts';
import { UNKNOWN_DB } from './changes.ts';
import type { Effect, Write } from './effects.ts';
import type { KeyReplay } from './replay.ts';
import type { Series } from './series.ts';
import type { Usage } from './usage.ts';

interface Parts {
  readonly scope: Scope;
  readonly changes: Changes;
  readonly large: KeyReplay;
  readonly series: Series;
  readonly usage: Usage | undefined;
  readonly warn: (message: string) => void;
}

export class Recorder {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  rescan(copy: SlotSet, sweep: SlotSet, sinceMs: number): void {
    this.#parts.changes.addSlots({ copy, sweep, sinceMs });
    this.#parts.large.distrust();
  }

  onWrite(write: Write, effect: Effect): void {
    const { changes, usage, series, warn } = this.#parts;
    usage?.add(write, effect);
    switch (effect.kind) {
      case 'keys':
        series.onWrite(write, effect.keys);
        for (const key of effect.keys) {
          this.#onKey(write.db, key, write);
          if (effect.otherDb !== undefined) this.#onKey(effect.otherDb, key, write);
        }
        break;
      case 'functions':
        changes.functions = true;
        break;
      case 'flush':
        this.rescan(new SlotSet(), SlotSet.fromRanges(effect.slots), changes.heardMs);
        break;
      case 'anything':
        warn(unknownKeysWarning(write));
        this.rescan(SlotSet.fromRanges(allSlots), SlotSet.fromRanges(allSlots), changes.heardMs);
        break;
      case 'keyless':
        warn(keylessWarning(write));
        break;
    }
  }

  #onKey(db: number, key: string, write: Write): void {
    const { scope, changes, large } = this.#parts;
    if (!scope.hasKey(key) || (db !== UNKNOWN_DB && !scope.hasDatabase(db))) return;
    changes.addKey(db, key);
    large.record(db, key, write);
  }
}

function keylessWarning(write: Write): string {
  return `The source has executed ${commandOf(write)}, which names no key. Its effect is not copied.`;
}

function unknownKeysWarning(write: Write): string {
  const name = commandOf(write);
  const advice = name.startsWith('EVAL')
    ? ' To avoid this, set lua-replicate-commands yes on the source.'
    : '';
  // The name of a renamed command is a secret.
  const what = /^(EVAL|EVALSHA|SWAPDB)$/.test(name) ? name : 'a command';
  return `The source has sent ${what}, which can change any key, so all keys are copied again.${advice}`;
}

function commandOf({ args }: Write): string {
  return escapeControls((args[0] ?? '').toUpperCase());
}
