/**
 * Holds the values of a node's directives and changes them at run time. CONFIG SET applies all
 * of its changes or none.
 * Source: Redis config.c configSetCommand, configGetCommand, lookupConfig.
 */

import { globMatches } from '../../protocol/text/glob.ts';
import type { Config } from './config.ts';
import type { Directive } from './directive.ts';
import { directiveTable } from './directives.ts';
import { isRefusal, type RewriteLine } from './kinds.ts';
import { lacks, type Release, reportedRelease, type Since } from './releases.ts';

interface Slot {
  readonly directive: Directive;
  text: string;
  /** Parsed once, because every command reads some directives. */
  number: number;
  flag: boolean;
  /** True if redis.conf or the command line sets it. */
  given: boolean;
  /** Returns the current value of a directive that other commands change too, such as REPLICAOF. */
  current: (() => string) | undefined;
  readonly listeners: (() => void)[];
  /** Applies a new value. Returns an error text if that fails. */
  apply: (() => string | undefined) | undefined;
}

/** Properties of the client that affect which directives it may change. */
export interface ChangeContext {
  readonly loading: boolean;
  /** True if enable-protected-configs allows this client to change protected directives. */
  readonly mayChangeProtected: boolean;
}

const nodeContext: ChangeContext = { loading: false, mayChangeProtected: true };

export class ConfigStore implements Config {
  /** Absolute path of redis.conf, if any. */
  file: string | undefined;
  readonly #slots = new Map<string, Slot>();
  /** The releases that introduced names after Redis 7.0. */
  readonly #since = new Map<string, Since>();
  #release: Release | undefined;

  constructor() {
    for (const directive of directiveTable()) {
      const slot: Slot = {
        directive,
        text: '',
        number: 0,
        flag: false,
        given: false,
        current: undefined,
        listeners: [],
        apply: undefined,
      };
      this.#put(slot, directive.kind.defaultText);
      this.#slots.set(directive.name, slot);
      const { alias, newName, since } = directive;
      if (alias !== undefined) this.#slots.set(alias, slot);
      if (since !== undefined) this.#since.set(directive.name, since);
      if (newName === undefined) continue;
      this.#slots.set(newName.name, slot);
      this.#since.set(newName.name, newName.since);
    }
  }

  #put(slot: Slot, text: string): void {
    slot.text = text;
    slot.number = Number(text);
    slot.flag = text === 'yes';
  }

  #slot(name: string): Slot {
    const slot = this.#slots.get(name);
    if (slot === undefined) throw new Error(`there is no directive ${name}`);
    return slot;
  }

  /**
   * Call after loading: hides the directives that the release lacks from clients, and sets its defaults. Files may
   * contain directives of any release.
   */
  limitTo(release: Release): void {
    this.#release = release;
    for (const { directive, given } of new Set(this.#slots.values())) {
      const { name, laterDefault } = directive;
      if (laterDefault !== undefined && !given && !lacks(laterDefault.since, release))
        this.#put(this.#slot(name), laterDefault.text);
    }
  }

  /** False for names that the release lacks. */
  #isShown(name: string): boolean {
    return this.#release === undefined || !lacks(this.#since.get(name), this.#release);
  }

  /**
   * True if CONFIG GET shows the name for a pattern. Tools set again what they read there. Without a release they do not
   * know which newer names can only be set at the start, so these are left out.
   */
  #isListed({ hidden, unlisted, immutable }: Directive, name: string): boolean {
    if (hidden || unlisted || !this.#isShown(name)) return false;
    return this.#release !== undefined || !immutable || !lacks(this.#since.get(name), reportedRelease);
  }

  /** Copies the current values, without listeners. */
  copy(): ConfigStore {
    const copy = new ConfigStore();
    copy.#release = this.#release;
    for (const [name, { given }] of this.#slots) {
      const slot = copy.#slot(name);
      copy.#put(slot, this.text(name));
      slot.given = given;
    }
    return copy;
  }

  /** Finds a directive by its name or alias in lower case. */
  directive(name: string): Directive | undefined {
    return this.#slots.get(name)?.directive;
  }

  number(name: string): number {
    return this.#slot(name).number;
  }

  flag(name: string): boolean {
    return this.#slot(name).flag;
  }

  text(name: string): string {
    const slot = this.#slot(name);
    return slot.current?.() ?? slot.text;
  }

  /** True if redis.conf or the command line sets the directive. */
  wasGiven(name: string): boolean {
    return this.#slot(name).given;
  }

  onChange(name: string, fn: () => void): void {
    this.#slot(name).listeners.push(fn);
  }

  /** Reads the value from `current` from now on, because another module changes it. */
  ownedBy(name: string, current: () => string): void {
    this.#slot(name).current = current;
  }

  /** Calls `fn` to apply a value set at run time. If it returns an error text, the old value is restored. */
  onApply(name: string, fn: () => string | undefined): void {
    this.#slot(name).apply = fn;
  }

  /** Sets a value from redis.conf or the command line. Returns an error text if it is invalid. */
  load(name: string, args: readonly string[]): string | undefined {
    const slot = this.#slot(name);
    const result = slot.directive.kind.parse(args, {
      current: slot.text,
      starting: true,
      given: slot.given,
    });
    if (isRefusal(result)) return result.refusal;
    slot.given = true;
    this.#put(slot, result);
    return undefined;
  }

  /** Restores an earlier value after a new one could not be applied. */
  restore(name: string, text: string): void {
    const slot = this.#slot(name);
    this.#put(slot, text);
    slot.apply?.();
    for (const listener of slot.listeners) listener();
  }

  set(name: string, value: string): string | undefined {
    return this.setAll([[name, value]], nodeContext);
  }

  /**
   * CONFIG SET: sets pairs of name (in any case) and value. If one fails, changes nothing and returns the
   * error reply with its code.
   */
  setAll(
    pairs: readonly (readonly [name: string, value: string])[],
    context: ChangeContext,
  ): string | undefined {
    const changes: { slot: Slot; name: string; value: string; before: string }[] = [];
    const refuse = (name: string, why: string): string =>
      `ERR CONFIG SET failed (possibly related to argument '${name}') - ${why}`;
    for (const [given, value] of pairs) {
      const name = given.toLowerCase();
      const slot = this.#slots.get(name);
      if (slot === undefined || !this.#isShown(name))
        return `ERR Unknown option or number of arguments for CONFIG SET - '${given}'`;
      const { directive, text } = slot;
      if (directive.immutable) return refuse(given, "can't set immutable config");
      if (directive.protected && !context.mayChangeProtected)
        return refuse(given, "can't set protected config");
      if (directive.denyLoading && context.loading) return 'LOADING Redis is loading the dataset in memory';
      // Like Redis, treat a directive and its alias as different names; the later one wins.
      if (changes.some((change) => change.name === name)) return refuse(given, 'duplicate parameter');
      changes.push({ slot, name, value, before: text });
    }
    const restore = (): void => {
      for (const { slot, before } of changes) this.#put(slot, before);
    };
    for (const { slot, name, value } of changes) {
      const args = slot.directive.multiArg ? value.split(' ') : [value];
      const result = slot.directive.kind.parse(args, { current: slot.text, starting: false, given: true });
      if (isRefusal(result)) {
        restore();
        return refuse(name, result.refusal);
      }
      this.#put(slot, result);
    }
    const effective = changes.filter(({ slot, before }) => slot.directive.volatile || slot.text !== before);
    const changed = [...new Set(effective.map(({ slot }) => slot))];
    for (const [index, slot] of changed.entries()) {
      const refusal = slot.apply?.();
      if (refusal === undefined) continue;
      restore();
      for (const done of changed.slice(0, index)) done.apply?.();
      return refuse(slot.directive.name, refusal);
    }
    for (const slot of changed) for (const listener of slot.listeners) listener();
    return undefined;
  }

  /** CONFIG GET: returns names and values. Aliases match under their own names. */
  matching(patterns: readonly string[]): [name: string, value: string][] {
    const found = new Map<string, string>();
    for (const pattern of patterns) {
      if (!/[[*?]/.test(pattern)) {
        // Like Redis, reply with the name as the client wrote it.
        const name = pattern.toLowerCase();
        const slot = this.#slots.get(name);
        if (slot !== undefined && this.#isShown(name)) found.set(pattern, this.#shown(slot, name));
        continue;
      }
      for (const [name, slot] of this.#slots) {
        if (this.#isListed(slot.directive, name) && globMatches(pattern, name, true))
          found.set(name, this.#shown(slot, name));
      }
    }
    return [...found];
  }

  #shown({ directive: { kind } }: Slot, name: string): string {
    const text = this.text(name);
    return kind.shown === undefined ? text : kind.shown(text);
  }

  /** The lines that CONFIG REWRITE writes, by directive. */
  rewriteLines(): { readonly name: string; readonly lines: readonly RewriteLine[] }[] {
    const slots = new Set(this.#slots.values());
    return [...slots].map(({ directive }) => ({
      name: directive.name,
      lines: directive.kind.rewrite(directive.name, this.text(directive.name)),
    }));
  }

  /** Directives that the operator changed from their default although they have no effect here. */
  withoutEffect(): string[] {
    const slots = [...new Set(this.#slots.values())];
    return slots
      .filter(
        ({ directive, text, given }) => given && directive.noEffect && text !== directive.kind.defaultText,
      )
      .map(({ directive }) => directive.name);
  }
}
