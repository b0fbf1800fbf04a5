/** Defines advice as data: the commands that trib advises, and remedies. Nothing reads them back from a sentence. Pure. */

import {
  type AdvisedCommand,
  type Flag,
  joinText,
  keyOfTexts,
  paragraphsOf,
  say,
  type Text,
} from './text.ts';

/** One thing to do about a finding, a result of the preflight or an error. */
export interface Remedy {
  /** Details may follow, such as a list or a command. With an `action`, it is one sentence without its full stop. */
  readonly text: Text;
  /**
   * "run" and "wait" need only the command. The others need the operator: to "start" nodes, "connect" them, "list" further
   * addresses, "save" a copy, or "inspect" and change a server.
   */
  readonly action?: 'run' | 'wait' | 'start' | 'connect' | 'list' | 'save' | 'inspect';
  /** Words in upper case, such as HOST:PORT, are for the operator to fill in. */
  readonly command?: AdvisedCommand;
  /** What is lost by it: "the keys of slots 0-5460". */
  readonly discards?: Text;
  /** True if it is only for the case that the remedy before it is not possible or not wanted. */
  readonly alternative?: true;
  /** IDs of the nodes that the operator has to act on. */
  readonly nodes?: readonly string[];
  /** The ways to run the typed command again with the flags that `text` names. */
  readonly again?: readonly { readonly command: AdvisedCommand; readonly alternative: boolean }[];
  /** The variant to show for several nodes at once. It names no node, and keeps every warning of `text`. */
  readonly several?: Pick<Remedy, 'text' | 'command'>;
  /** The variant for the source of a sync, which has flags of its own. */
  readonly ofSource?: Remedy;
  /** What a terminal shows in its place. */
  readonly brief?: readonly Remedy[];
  /** True if the remedy only describes the run or the cluster, and asks for no action. False keeps it among the steps. */
  readonly isState?: boolean;
  /**
   * True if the command has only flags that the operator has typed. A --replace in it then does
   * not count as undoing work.
   */
  readonly isAsTyped?: true;
  /** True if the text adds nothing to the command. Such a remedy is left out after another with the same command. */
  readonly isPlain?: boolean;
}

/** A text has one remedy in each of its paragraphs. */
export type Hint = Text | Remedy | readonly (Text | Remedy)[];

export const nothingChanged = 'Nothing was changed.';

/**
 * Tag for a command: advice`trib check ${seed}`. Only the spaces of the template separate words. A list stands for several
 * words and may have flags, but a single value is never a flag. The command line fills in a missing address or HOST:PORT.
 */
export function advice(
  template: TemplateStringsArray,
  ...values: readonly (string | number | readonly (string | Flag)[])[]
): AdvisedCommand {
  const words: (string | Flag)[] = [];
  let isInWord = false;
  const append = (text: string): void => {
    words.push(isInWord ? (words.pop() as string) + text : text);
    isInWord = true;
  };
  const asFlag = (word: string | Flag) =>
    typeof word === 'string' && /^-(?:-[a-z][a-z\d-]*|[a-zA-Z]+)$/.test(word) ? { name: word } : word;
  for (const [index, literal] of template.entries()) {
    for (const [piece] of literal.matchAll(/\s+|\S+/g)) {
      if (piece.trim() === '') isInWord = false;
      else if (!isInWord && piece.startsWith('-')) words.push({ name: piece });
      else append(piece);
    }
    const value = values[index];
    if (typeof value === 'object') words.push(...value.map(asFlag));
    else if (value !== undefined) append(String(value));
  }
  return commandOf(words);
}

/** A word after a flag is its value. The operands of redis-cli and `trib call` are for the server, whatever they look like. */
function commandOf([program, ...words]: readonly (string | Flag)[]): AdvisedCommand {
  const name = program === 'trib' && typeof words[0] === 'string' ? (words.shift() as string) : '';
  const [operands, flags]: [string[], Flag[]] = [[], []];
  for (const word of words) {
    const last = flags.at(-1);
    const isForServer = operands.length > 0 && (program !== 'trib' || name === 'call');
    if (typeof word === 'object' && !isForServer) flags.push(word);
    else if (typeof word === 'object') operands.push(word.name);
    else if (last === undefined || 'value' in last || isForServer) operands.push(word);
    else flags[flags.length - 1] = { ...last, value: word };
  }
  return { program: program as string, name, operands, flags };
}

export function plusFlags(command: AdvisedCommand, ...names: readonly string[]): AdvisedCommand {
  return { ...command, flags: [...command.flags, ...names.map((name) => ({ name }))] };
}

export function hasFlag({ flags }: Pick<AdvisedCommand, 'flags'>, ...names: readonly string[]): boolean {
  return flags.some(({ name }) => names.includes(name));
}

/** Returns a key under which equal advice is equal, for a Set or a Map. */
export function adviceKey(value: Hint | undefined): string {
  return keyOfTexts(value ?? '');
}

export function distinctAdvice<T extends Hint>(values: readonly T[]): T[] {
  return [...new Map(values.map((value) => [adviceKey(value), value])).values()];
}

export function remediesOf(hint: Hint = []): Remedy[] {
  return [hint].flat().flatMap((one) => (isRemedy(one) ? one : paragraphsOf(one).map((text) => ({ text }))));
}

export function isRemedy(value: Text | Remedy): value is Remedy {
  return typeof value === 'object' && 'text' in value;
}

/** Returns the whole sentence of a remedy, with its loss and its command. */
export function describeRemedy({ text, action, command, discards }: Remedy): Text {
  if (action === undefined) return text;
  const loss = discards === undefined ? '' : say`, which discards ${discards}`;
  return command === undefined ? say`${text}${loss}.` : say`${text}${loss}: ${command}.`;
}

export function hintText(hint: Hint | undefined, separator = '\n'): Text {
  return joinText(remediesOf(hint).map(describeRemedy), separator);
}

export function asAlternative(remedy: Text | Remedy): Remedy {
  return { ...(isRemedy(remedy) ? remedy : { text: remedy }), alternative: true };
}

export function asState(text: Text): Remedy {
  return { text, isState: true };
}

/** A remedy whose text advises the same command with a flag, such as "--engine migrate". Further flags are alternatives. */
export function withFlag(text: Text, ...flags: readonly string[]): Remedy {
  return { text, again: flags.map((flag, at) => ({ command: againWith(flag), alternative: at > 0 })) };
}

/** Like `withFlag`, for a text that first names a way without a flag. */
export function orWithFlag(text: Text, ...flags: readonly string[]): Remedy {
  return { text, again: flags.map((flag) => ({ command: againWith(flag), alternative: true })) };
}

function againWith(flag: string): AdvisedCommand {
  return { ...advice`trib ${flag.split(' ')}`, program: '' };
}
