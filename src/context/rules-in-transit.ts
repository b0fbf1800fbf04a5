/** Remembers compaction rules from the MIGRATE of their first series until the target has them again. Pure. */
import { type CompactionRule, idOfRule } from '../protocol/modules/compaction.ts';

/** A source and its destinations. */
interface Moving {
  readonly rules: Map<string, CompactionRule>;
  readonly arrived: Set<string>;
}

export class RulesInTransit {
  /** By the database and name of each of its series. */
  readonly #moving = new Map<string, Moving>();
  /** The node that has got each rule. */
  readonly #created = new Map<string, string>();
  /** A source has refused to tell its rules, and the operator was warned. */
  isBlind = false;

  /** The first reading counts: a source drops a rule once the destination has left. */
  add(rules: readonly CompactionRule[]): void {
    for (const rule of rules) {
      const moving = this.#moving.getOrInsertComputed(`${rule.db} ${rule.source}`, () => ({
        rules: new Map(),
        arrived: new Set<string>(),
      }));
      moving.rules.getOrInsertComputed(rule.destination, () => rule);
      this.#moving.set(idOfRule(rule), moving);
      this.#created.delete(idOfRule(rule));
    }
  }

  /** Returns the rules of the sources that are now on the target with all their destinations. */
  arrive(db: number, keys: readonly string[]): CompactionRule[] {
    const touched = new Set<Moving>();
    for (const key of keys) {
      const moving = this.#moving.get(`${db} ${key}`);
      moving?.arrived.add(key);
      if (moving !== undefined) touched.add(moving);
    }
    return [...touched].flatMap(({ rules, arrived }) =>
      arrived.size > rules.size ? [...rules.values()] : [],
    );
  }

  settle(rules: readonly CompactionRule[], nodeId: string): void {
    for (const rule of rules) {
      const moving = this.#moving.get(idOfRule(rule));
      moving?.rules.delete(rule.destination);
      moving?.arrived.delete(rule.destination);
      if (moving?.rules.size === 0) this.#moving.delete(`${rule.db} ${rule.source}`);
      this.#moving.delete(idOfRule(rule));
      this.#created.set(idOfRule(rule), nodeId);
    }
  }

  isSettledOn(rule: CompactionRule, nodeId: string): boolean {
    return this.#created.get(idOfRule(rule)) === nodeId;
  }

  get pending(): CompactionRule[] {
    return [...new Set(this.#moving.values())].flatMap(({ rules }) => [...rules.values()]);
  }
}
