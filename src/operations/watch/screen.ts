/**
 * Controls the terminal of a live view: alternate screen, hidden cursor, raw keys. Restores it however the process
 * ends, except after SIGKILL.
 */

import stringWidth from 'fast-string-width';
import { printable } from '../../cli/views/style.ts';

const enter = '\x1b[?1049h\x1b[?25l\x1b[?7l\x1b[H\x1b[2J';
const leave = '\x1b[?7h\x1b[?25h\x1b[?1049l';

interface Listeners {
  /** Receives the characters of a key, such as "q" or "\x1b[A". */
  key(key: string): void;
  /** Must redraw. */
  resize(): void;
}

export class Screen {
  readonly #output = process.stdout;
  readonly #input = process.stdin;
  readonly #on: Listeners;
  readonly #restore = (): void => this.close();
  readonly #ignore = (): void => {};
  readonly #onData = (data: Buffer): void => this.#on.key(data.toString('latin1'));
  readonly #resized = (): void => {
    this.#shown = undefined;
    this.#on.resize();
  };
  /** Undefined if the whole screen must be redrawn. */
  #shown: readonly string[] | undefined;
  #isOpen = false;

  constructor(on: Listeners) {
    this.#on = on;
  }

  get width(): number {
    return this.#output.columns;
  }

  get height(): number {
    return this.#output.rows;
  }

  /** Does nothing if the screen is open. */
  open(): void {
    if (this.#isOpen) return;
    this.#isOpen = true;
    process.on('exit', this.#restore);
    // Restore before the error is printed, or it would vanish with the alternate screen.
    process.on('uncaughtExceptionMonitor', this.#restore);
    // Ignore write errors after the terminal is closed: SIGHUP ends the process.
    this.#output.on('error', this.#ignore);
    this.#output.on('resize', this.#resized);
    this.#output.write(enter);
    if (!this.#input.isTTY) return;
    this.#input.setRawMode(true);
    this.#input.on('data', this.#onData);
    this.#input.resume();
  }

  /** Writes the changed lines in one write. A line that is wider than the screen takes several rows. */
  show(given: readonly string[]): void {
    if (!this.#isOpen) return;
    const lines = given.map(printable);
    const isWide = (line: string): boolean => stringWidth(line) > this.width;
    const before = this.#shown;
    this.#shown = lines;
    if (lines.some(isWide) || before?.some(isWide)) {
      if (lines.join('\n') === before?.join('\n')) return;
      // The terminal wraps these lines itself, so that it copies each as one.
      this.#output.write(`\x1b[H\x1b[?7h${lines.map((line) => `\x1b[J${line}`).join('\r\n')}\x1b[?7l`);
      return;
    }
    let text = before === undefined ? '\x1b[H\x1b[2J' : '';
    for (let row = 0; row < Math.max(lines.length, before?.length ?? 0); row++) {
      const line = lines[row] ?? '';
      // Erase first: after a line of full width, the cursor is still on its last character.
      if (line !== (before?.[row] ?? '')) text += `\x1b[${row + 1};1H\x1b[K${line}`;
    }
    if (text !== '') this.#output.write(text);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    process.off('exit', this.#restore);
    process.off('uncaughtExceptionMonitor', this.#restore);
    this.#output.off('resize', this.#resized);
    if (this.#input.isTTY) {
      this.#input.off('data', this.#onData);
      this.#input.setRawMode(false);
      this.#input.pause();
    }
    this.#output.write(leave);
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
