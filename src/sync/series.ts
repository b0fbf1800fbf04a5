/**
 * Keeps the compaction rules of time series through a sync. A write to a series also changes its destinations, which the
 * stream does not name, and each copy of a series arrives without its rules.
 */
import { ifExpected } from '../client/command.ts';
import type { StepContext } from '../context/context.ts';
import { inChunks } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { type CompactionRule, crossesSlots } from '../protocol/modules/compaction.ts';
import { knownModules } from '../protocol/modules/known.ts';
import { isSeries } from '../protocol/modules/time-series.ts';
import { isUnknownCommand } from '../protocol/text/server-replies.ts';
import { accepted } from '../transfer/live/read-keys.ts';
import { idOfKey } from '../transfer/live/scope.ts';
import { createRules, familiesOf } from '../transfer/series/create-rules.ts';
import { inDataSet, rulesAround, rulesFrom } from '../transfer/series/read-rules.ts';
import { lossesOf } from '../transfer/series/texts.ts';
import type { Entry, KeyName } from '../transfer/write/entries.ts';
import { inDatabases } from './changes.ts';
import type { Write } from './effects.ts';
import type { Ends } from './ends.ts';

const compacting = new Set(knownModules.flatMap(({ writesDestinations = [] }) => writesDestinations));
const keysAtOnce = 200;

export class Series {
  readonly #ends: Ends;
  readonly #allowsLoss: boolean;
  /** For `catch`. With `allowDataLoss`, the preflight has warned of this. */
  readonly #ifDenied = ifExpected<CompactionRule[]>((error) => this.#allowsLoss && lacksRules(error), []);
  /** Series with new samples: those of the next round, and those of rounds that have not ended well yet. */
  #written = new Map<string, KeyName>();
  readonly #taken = new Map<string, KeyName>();
  readonly #destinations = new Map<string, KeyName>();
  readonly #copied = new Map<string, KeyName>();

  constructor(ends: Ends, { options: { allowDataLoss } }: StepContext) {
    this.#ends = ends;
    this.#allowsLoss = allowDataLoss === true;
  }

  /** Also for keys outside the scope, since their destinations may be inside. */
  onWrite({ db, args: [command = ''] }: Write, keys: readonly string[]): void {
    if (!command.includes('.') || !compacting.has(command.toLowerCase())) return;
    for (const key of keys) this.#written.set(idOfKey({ db, key }), { db, key });
  }

  onCopy(entries: readonly Entry[]): void {
    for (const { db, key } of entries.filter(isSeries)) this.#copied.set(idOfKey({ db, key }), { db, key });
  }

  /** Adds to the `changed` keys of a round the destinations that may have changed with them. Throws a TribError. */
  async withDestinations(changed: readonly KeyName[]): Promise<readonly KeyName[]> {
    const { source, target, scope } = this.#ends;
    for (const [id, name] of this.#written) this.#taken.set(id, name);
    this.#written = new Map();
    if (this.#taken.size === 0) return changed;
    await source.survey();
    const sources = inDatabases([...this.#taken.values()], source.databases);
    for (const names of inChunks(sources, keysAtOnce)) {
      // Only the target still has a rule that was deleted after the write, with or without its series.
      const rules = await Promise.all([
        rulesFrom(inDataSet(source), names).catch(this.#ifDenied),
        rulesFrom(inDataSet(target), names).catch(ifExpected<CompactionRule[]>(lacksRules, [])),
      ]);
      for (const { db, destination: key } of rules.flat())
        if (scope.has({ db, key })) this.#destinations.set(idOfKey({ db, key }), { db, key });
    }
    return [
      ...changed.filter((name) => !this.#destinations.has(idOfKey(name))),
      ...this.#destinations.values(),
    ];
  }

  /** Call this when the target has the copies of a round. Throws a TribError. */
  async createRules(): Promise<void> {
    const { source, target, scope } = this.#ends;
    for (const names of inChunks([...this.#copied.values()], keysAtOnce)) {
      const all = await rulesAround(inDataSet(source), names).catch(this.#ifDenied);
      const rules = all.filter((rule) => scope.hasKey(rule.source) && scope.hasKey(rule.destination));
      const [loss] = this.#allowsLoss ? [] : lossesOf(rules, true);
      if (loss !== undefined)
        throw new TribError('unsafe', loss.message, { reason: 'data-at-risk', hint: loss.remedy });
      const families = familiesOf(rules.filter((rule) => !crossesSlots(rule)));
      for (const answer of await target.ask(families, (_, family) => [createRules(family, false)], true))
        accepted(answer, 'EVAL');
    }
  }

  /** The round has ended well. */
  confirm(): void {
    for (const names of [this.#taken, this.#destinations, this.#copied]) names.clear();
  }
}

/** A sync has created no rule on a server that lacks or denies TS.INFO. */
function lacksRules(error: unknown): boolean {
  return error instanceof TribError && (error.code === 'auth' || isUnknownCommand(error.message));
}
