/**
 * Asks the operator: with inquirer's prompts on a terminal, otherwise line by line, as scripts for redis-trib and
 * redis-cli answer. A missing answer is a usage error.
 */

import { nothingChanged } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { plainText } from '../../core/render.ts';
import { withYesOrNo } from '../../core/sentence.ts';
import { mentionFlag, say, type Text } from '../../core/text.ts';
import type { Session } from '../session.ts';
import { printable } from '../views/style.ts';
import { withoutSpinner } from '../views/terminal/open-question.ts';
import { paragraph } from '../views/terminal/text.ts';
import { nextInputLine } from './input-lines.ts';
import { inquire } from './inquire.ts';

export class Asker {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  /** False in the place of redis-cli: expect scripts wait for its questions, and answer with a line. */
  get hasPrompts(): boolean {
    return this.#session.canAsk && this.#session.dialect === undefined;
  }

  /** Says why an answer is not taken. */
  tell(reason: Text): void {
    if (this.#session.mode === 'human') this.#session.print(reason);
    else this.#session.printError(reason);
  }

  /** True for "yes", and on a terminal also for "y". */
  async confirm(question: Text, onPipe = plainText(withYesOrNo(question))): Promise<boolean> {
    if (!this.hasPrompts)
      return (this.#session.canAsk ? /^y(?:es)?$/i : /^yes$/).test(await this.line(onPipe, '--yes'));
    // inquirer would break a long question in the middle of a word.
    const lines = paragraph(question, {
      ...this.#session,
      width: this.#session.width - '?  (y/N) yes'.length,
    });
    if (lines.length > 1) this.#session.print(...lines.slice(0, -1));
    const message = (lines.at(-1) ?? '').trim();
    return inquire<boolean>({ name: 'answer', type: 'confirm', message: printable(message), default: false });
  }

  /** Reads a line as the answer. Throws a TribError ("usage") that names the flag if there is none. */
  async line(question: string, flag: string): Promise<string> {
    const line = await withoutSpinner(() => {
      if (this.#session.mode === 'human') this.#session.write(question);
      // The JSON on standard output has no place for it, and whoever types must see it.
      else if (process.stdin.isTTY) this.#session.writeError(question);
      return nextInputLine();
    });
    const isEchoed = this.#session.canAsk && line !== undefined;
    if (this.#session.mode === 'human' && !isEchoed) this.#session.write('\n');
    if (line === undefined && this.#session.canAsk) throw new TribError('interrupted', nothingChanged);
    if (line === undefined) {
      throw new TribError('usage', say`Missing ${mentionFlag(flag)}.`, {
        reason: flag === '--yes' ? 'confirmation-needed' : 'invalid-input',
        hint: 'Add the flag, run the command on a terminal, or pipe the answer to it.',
      });
    }
    return line.trim();
  }

  /** Like `line`. If `parse` throws a usage error, a terminal shows it and asks again. */
  async parsedLine<Value>(
    question: string,
    flag: string,
    parse: (line: string) => Value | Promise<Value>,
  ): Promise<Value> {
    for (;;) {
      const line = await this.line(question, flag);
      try {
        return await parse(line);
      } catch (error) {
        if (!this.#session.canAsk || !(error instanceof TribError) || error.code !== 'usage') throw error;
        this.tell(this.#session.dialect?.refusalFor(error)?.text ?? error.text);
      }
    }
  }
}
