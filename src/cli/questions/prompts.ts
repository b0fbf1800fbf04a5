/** Shows inquirer's prompts for a text and for a choice from a list. They need a terminal, but no session. */

import { printable } from '../views/style.ts';
import { inquire } from './inquire.ts';

export interface Choice {
  readonly name: string;
  /** The answer is echoed as this text, by default as the name. */
  readonly short?: string;
  readonly value: string;
}

/** Asks on a terminal until `problemWith` accepts the text. `echoOf` returns what the screen shows. */
export async function askForText(
  question: string,
  problemWith: (text: string) => string | undefined | Promise<string | undefined>,
  echoOf?: (text: string, isFinal: boolean) => string,
): Promise<string> {
  const validate = async (text: string): Promise<string | true> => (await problemWith(text.trim())) ?? true;
  const echo = echoOf && {
    transformer: (text: string, { isFinal }: { isFinal: boolean }) => echoOf(text, isFinal),
  };
  const message = printable(question);
  return (await inquire<string>({ name: 'answer', type: 'input', message, validate, ...echo })).trim();
}

/** Shows a list on a terminal. The row with the value `preselected` is highlighted, or else the first. */
export async function askForOne(
  question: string,
  choices: readonly Choice[],
  preselected?: string,
): Promise<string> {
  return inquire<string>({ type: 'select', ...listOf(question, choices), default: preselected });
}

/** Shows a list on a terminal until `problemWith` accepts the marked values. */
export async function askForSome(
  question: string,
  choices: readonly Choice[],
  problemWith: (values: readonly string[]) => string | undefined,
): Promise<string[]> {
  const validate = (marked: readonly { value: unknown }[]): string | true =>
    problemWith(marked.map(({ value }) => String(value))) ?? true;
  return inquire<string[]>({ type: 'checkbox', ...listOf(question, choices), validate });
}

/** With its question and the earlier answers, a list of this length fits on 24 lines. */
const pageSize = 15;

function listOf(question: string, choices: readonly Choice[]) {
  const shown = choices.map(({ name, short = name, value }) => ({
    name: printable(name),
    short: printable(short),
    value,
  }));
  return { name: 'answer' as const, message: printable(question), choices: shown, pageSize };
}
