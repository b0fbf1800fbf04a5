/** Judges one run of `trib sync` by its output, its exit code and the data. Uses no code of trib. */
import { type Application, deleted, type Write } from './application.ts';
import type { Request, Run } from './runs.ts';
import { type Contents, keysOf } from './side.ts';

interface Both {
  readonly source: Contents;
  readonly target: Contents;
}

export interface Verdict {
  readonly violations: string[];
  /** Writes that raced with a copy, and that trib has owned up to. */
  readonly races: number;
  /** If trib asked about keys that no application had written: what had happened before. */
  readonly needlessQuestion: string | undefined;
}

function differing(one: Contents, other: Contents): string[] {
  return [...new Set([...one.keys(), ...other.keys()])].filter((key) => one.get(key) !== other.get(key));
}

async function bothOf({ source, target }: Request): Promise<Both> {
  return { source: await keysOf(source), target: await keysOf(target) };
}

export class Oracle {
  readonly #request: Request;
  readonly #application: Application;
  readonly #before: Both;
  readonly #keptBefore: readonly Write[];
  readonly #touchedBefore: readonly string[];
  readonly #lost: Write[] = [];

  /** Before the run starts. `application` is that of the target. */
  static async open(request: Request, application: Application): Promise<Oracle> {
    return new Oracle(request, application, await bothOf(request));
  }

  private constructor(request: Request, application: Application, before: Both) {
    this.#request = request;
    this.#application = application;
    this.#before = before;
    this.#keptBefore = [...application.kept];
    this.#touchedBefore = [...application.touched].filter(this.#covers);
    for (const key of this.#touchedBefore) application.touched.delete(key);
  }

  readonly #covers = (key: string): boolean => key.startsWith(this.#request.prefix);

  /** Notes what is gone, before a fault or a later write hides it. True if a write made during the run is gone. */
  async look(): Promise<boolean> {
    this.#lost.push(...this.#application.takeLost(await keysOf(this.#request.target)));
    return this.#lost.some((write) => !this.#keptBefore.includes(write));
  }

  /** After the run has ended. */
  async judge(run: Run, signal: string | undefined): Promise<Verdict> {
    const application = this.#application;
    const after = await bothOf(this.#request);
    this.#lost.push(...application.takeLost(after.target));
    const undone = this.#lost.filter((write) => !this.#isGivenUp(write, run));
    const owned = run.code === 5 ? examplesAfter('may have overwritten', run.output) : [];
    const races = undone.filter((write) => !this.#keptBefore.includes(write) && owned.includes(write.key));
    const violations = [
      ...undone
        .filter((write) => !races.includes(write))
        .map(({ key, mark }) => `trib undid a write: ${key} ${mark.trim()}; now ${after.target.get(key)}`),
      ...this.#wrongData(run, after),
      ...wrongEnd(run, this.#request, signal),
    ];
    const needlessQuestion = this.#needlessQuestion(run);
    // A later run may finish what this one was allowed to do.
    application.forget((write) => this.#isGivenUp(write, run));
    application.wasTarget ||= run.hasBegun;
    if (run.isFollowing || (run.code === 0 && !isRepeated(run))) {
      if (this.#request.mode !== 'follow') application.events.clear();
    } else for (const key of this.#touchedBefore) application.touched.add(key);
    return { violations, races: races.length, needlessQuestion };
  }

  #isGivenUp(write: Write, { output, hasBegun }: Run): boolean {
    const { key, mark } = write;
    const { source, target } = this.#before;
    if (!this.#covers(key) || !this.#keptBefore.includes(write)) return false;
    // The source had it too, as on the way back, so what follows there is its successor.
    if (source.get(key) === target.get(key)) return hasBegun;
    if (![...target.keys()].some(this.#covers)) return hasBegun;
    if (!this.#request.flags.includes('--replace-target')) return false;
    // The source may have changed a key since, so any of the three lists can have it.
    const phrases = ['overwritten', 'deleted', 'brought back'].map((fate) => `will be ${fate}`);
    const examples = phrases.flatMap((phrase) => examplesAfter(phrase, output));
    // Where the examples are only some of the keys, the counts must cover all that applications have written.
    const count = [...output.matchAll(/(\d+) keys? will be/g)].reduce(
      (sum, [, keys]) => sum + Number(keys),
      0,
    );
    const written = new Set(this.#keptBefore.map((each) => each.key));
    const atStake = differing(source, target).filter(
      (name) => this.#covers(name) && written.has(name) && target.has(name),
    );
    if (examples.includes(key) || (count > examples.length && count >= atStake.length)) return true;
    // Without a record of the earlier sync, a deleted key is like one that was never copied.
    return mark === deleted && hasBegun && !output.includes('Continuing an earlier sync');
  }

  #wrongData(run: Run, after: Both): string[] {
    if (this.#request.mode === 'follow') return [];
    const changed = differing(this.#before.target, after.target);
    if (isRepeated(run))
      return [...changed, ...differing(this.#before.source, after.source)].map(
        (key) => `the cutover was "complete already", but ${key} has changed`,
      );
    const unequal = run.code === 0 ? differing(after.source, after.target).filter(this.#covers) : [];
    return [
      ...changed.filter((key) => !this.#covers(key)).map((key) => `${key} is out of scope, but has changed`),
      ...unequal.map(
        (key) => `exit code 0, but ${key} differs: ${after.source.get(key)} / ${after.target.get(key)}`,
      ),
    ];
  }

  #needlessQuestion({ code, output }: Run): string | undefined {
    const { touched, events } = this.#application;
    const asks =
      code === 5 && output.includes('--replace-target') && !/--start-over|--allow-data-loss/.test(output);
    if (!asks && !(this.#request.flags.includes('--replace-target') && output.includes('will be')))
      return undefined;
    if (this.#touchedBefore.length > 0 || [...touched].some(this.#covers)) return undefined;
    const all = [...events, ...(touched.size > 0 ? ['writes out of scope'] : [])];
    return all.sort().join(' + ') || 'nothing';
  }
}

function isRepeated({ code, output }: Run): boolean {
  return code === 0 && output.includes('complete already');
}

/** The words from a phrase on, as far as they can be keys. */
function examplesAfter(phrase: string, output: string): string[] {
  const passage = new RegExp(`^.*${phrase}.*(?:\\n(?! +- ).*)?(?:\\n +- .*)*`, 'm').exec(output)?.[0] ?? '';
  return passage.match(/\b[ab]:[a-z]+:\d+/g) ?? [];
}

export function wrongEnd({ code, output, hasBegun }: Run, { mode }: Request, signal?: string): string[] {
  const allowed = [
    ...[1, 3, 5, 6],
    ...(mode !== 'follow' || signal !== undefined ? [0] : []),
    ...(signal === 'SIGINT' ? [130] : []),
    // Node.js ends at Ctrl-C until trib has started.
    ...(signal === 'SIGKILL' || (signal === 'SIGINT' && !hasBegun) ? [null] : []),
  ];
  return [
    ...(code !== undefined && allowed.includes(code) ? [] : [`exit code ${code}`]),
    ...(/^ +at .*:\d+:\d+\)?$/m.test(output) ? ['trib has crashed'] : []),
  ];
}
