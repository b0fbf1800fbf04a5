/**
 * Gives one shape to every ending that is not a plain success: what happened, what is known of the data, and what to do next. Pure.
 */

import { adviceIn } from '../../core/advice.ts';
import { nothingChanged } from '../../core/hint.ts';
import { plainMessage } from '../advised-access.ts';

/** Each text is a sentence or more, and may be followed by indented lines with a list or a command. */
export interface Ending {
  readonly happened: readonly string[];
  readonly data: string;
  /** Its first command is the one to run. */
  readonly next: readonly string[];
  /** How to continue the plan, if something else comes first. */
  readonly later: readonly string[];
}

/** What a run knows beside the message and the hint of its error. */
export interface RunState {
  readonly data: string;
  /** The lines of the hint that describe the run or the cluster, and are no steps. */
  readonly progress: readonly string[];
  /** Escaped names of the keys in question. A message lists only the first. */
  readonly keyNames: readonly string[];
}

/** A command with one of these undoes work or gives up data. It is offered, but is not the next step if there is another. */
const lastResorts = / --(?:roll-back|replace|forget)\b/;

/** A hint has its steps in the order in which to take them. */
export function arrange(message: string, hint: string, { data, progress }: RunState): Ending {
  const [first = '', ...others] = paragraphsOf(message);
  // A refusal lists the findings of a check, each with its remedy.
  const isRemedy = (text: string): boolean => adviceIn(text).length > 0;
  const ofHint = paragraphsOf(hint.replace(nothingChanged, '').replace(/^ (?=\S)/, ''));
  const texts = ofHint.length > 0 ? ofHint : others.filter(isRemedy);
  const isUsual = (text: string): boolean => adviceIn(text).some((line) => !lastResorts.test(line));
  const isAside = (text: string): boolean =>
    progress.includes(text) || (adviceIn(text).length > 0 && !isUsual(text) && texts.some(isUsual));
  const steps = withoutRepetitions(texts.filter((text) => !isAside(text)));
  const endsWithPlan = adviceIn(steps.at(-1) ?? '').some((line) => /^trib (?:resume|apply) /.test(line));
  const end = endsWithPlan && steps.slice(0, -1).some(isRemedy) ? steps.length - 1 : steps.length;
  return {
    happened: [first, ...others.filter((text) => !texts.includes(text)), ...texts.filter(isAside)].filter(
      Boolean,
    ),
    data,
    next: end === 0 ? ['Remove the cause, and run the same command again.'] : steps.slice(0, end),
    later: steps.slice(end),
  };
}

function paragraphsOf(text: string): string[] {
  return text.split(/\n(?! )/).filter((paragraph) => paragraph !== '');
}

/** Each failure gives its own advice, and the run adds how to continue. */
function withoutRepetitions(steps: readonly string[]): string[] {
  const nameOf = (line: string): string =>
    (!lastResorts.test(line) && /^trib (?:check|resume)/.exec(line)?.[0]) || line;
  return steps.filter((text, at) => {
    // With a second sentence, it says more than the command.
    const [line, ...others] = /\. /.test(text) ? [] : adviceIn(text);
    const name = line === undefined || others.length > 0 ? undefined : nameOf(line);
    const isRepeated = name !== undefined && steps.slice(0, at).flatMap(adviceIn).map(nameOf).includes(name);
    return !isRepeated && steps.indexOf(text) === at;
  });
}

export function mapEnding({ happened, data, next, later }: Ending, change: (text: string) => string): Ending {
  return {
    happened: happened.map(change),
    data: change(data),
    next: next.map(change),
    later: later.map(change),
  };
}

/** The labelled parts, without those that are empty. */
export function sectionsOf({ data, next, later }: Ending): { label: string; texts: readonly string[] }[] {
  return [
    { label: 'Data:', texts: [data] },
    { label: 'Next:', texts: next },
    { label: 'Then:', texts: later },
  ].filter(({ texts }) => texts.length > 0);
}

/** For pipes and files. */
export function endingText(ending: Ending): string {
  const sections = sectionsOf(ending).map(({ label, texts }) => `${label} ${texts.join('\n')}`);
  return plainMessage([...ending.happened, ...sections].join('\n'));
}
