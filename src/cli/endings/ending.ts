/**
 * Gives one shape to every ending that is not a plain success: what happened, what is known of the data, and what to do next. Pure.
 */

import { adviceKey, describeRemedy, type Hint, type Remedy, remediesOf } from '../../core/advice.ts';
import { advises, commandsOf, inOrder } from '../../core/next.ts';
import type { Reason } from '../../core/reasons.ts';
import { plainText } from '../../core/render.ts';
import { joinText, paragraphsOf, say, type Text } from '../../core/text.ts';

/** Each text is a sentence or more, and may be followed by details, such as a list or a command. */
export interface Ending {
  readonly happened: readonly Text[];
  readonly data: Text;
  /** Its first command is the one to run. */
  readonly next: readonly Text[];
  /** How to continue the plan, if something else comes first. */
  readonly later: readonly Text[];
  /** What has happened is a loss or a doubt, of which no line may be left out. */
  readonly reportsLoss?: boolean;
}

/** What a run knows beside the message and the hint of its error. */
export interface RunState {
  readonly data: Text;
  /** Escaped names of the keys in question. A message lists only the first. */
  readonly keyNames: readonly string[];
}

export function arrange(message: Text, hint: Hint, data: Text, reason?: Reason): Ending {
  const { steps, asides } = inOrder(message, remediesOf(hint));
  const textsOf = (remedies: readonly Remedy[]): Text[] => remedies.map(describeRemedy);
  const [last, placed] = [steps.at(-1), textsOf([...steps, ...asides]).map(adviceKey)];
  const endsWithPlan = last !== undefined && !last.alternative && advises(last, 'resume', 'apply');
  const end =
    endsWithPlan && steps.slice(0, -1).flatMap(commandsOf).length > 0 ? steps.length - 1 : steps.length;
  return {
    happened: [
      ...paragraphsOf(message).filter((text, at) => at === 0 || !placed.includes(adviceKey(text))),
      ...textsOf(asides),
    ],
    data,
    next: end === 0 ? ['Remove the cause, and run the same command again.'] : textsOf(steps.slice(0, end)),
    later: textsOf(steps.slice(end)),
    reportsLoss: reason === 'keys-lost' || reason === 'keys-in-doubt',
  };
}

export function mapEnding(
  { happened, data, next, later, ...rest }: Ending,
  change: (text: Text) => Text,
): Ending {
  return {
    ...rest,
    happened: happened.map(change),
    data: change(data),
    next: next.map(change),
    later: later.map(change),
  };
}

/** The labelled parts, without those that are empty. */
export function sectionsOf({ data, next, later }: Ending): { label: string; texts: readonly Text[] }[] {
  return [
    { label: 'Data:', texts: [data] },
    { label: 'Next:', texts: next },
    { label: 'Then:', texts: later },
  ].filter(({ texts }) => texts.length > 0);
}

/** For pipes and files. */
export function endingText(ending: Ending): string {
  const sections = sectionsOf(ending).map(({ label, texts }) => say`${label} ${joinText(texts)}`);
  return plainText(joinText([...ending.happened, ...sections]));
}
