/** Keeps the end of a command's output in a temporary file without a name. */

import { randomUUID } from 'node:crypto';
import { closeSync, fstatSync, ftruncateSync, openSync, readSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { unlessSystemError } from '../../core/expected-errors.ts';

const keptBytes = 4096;
const keptLines = 10;
const maxFileBytes = 16_000_000;
const trimEveryMs = 100;

export class OutputTail {
  /** Undefined if no temporary file can be created. */
  readonly file = openNameless();
  readonly #timer = setInterval(() => this.#trim(), trimEveryMs);
  #beforeTrim = '';

  lastLines(): string[] {
    const text = this.#read() || this.#beforeTrim;
    return text
      .split(/[\r\n]+/)
      .filter((line) => line.trim() !== '')
      .slice(-keptLines);
  }

  close(): void {
    clearInterval(this.#timer);
    if (this.file !== undefined) closeSync(this.file);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #read(): string {
    if (this.file === undefined) return '';
    const start = Math.max(0, fstatSync(this.file).size - keptBytes);
    const bytes = Buffer.alloc(keptBytes);
    const text = bytes.toString('utf8', 0, readSync(this.file, bytes, 0, keptBytes, start));
    // The rest of a password in a cut line would not be recognised and hidden.
    return start === 0 ? text : text.replace(/^.*/, '');
  }

  #trim(): void {
    if (this.file === undefined || fstatSync(this.file).size < maxFileBytes) return;
    this.#beforeTrim = this.#read();
    // Windows refuses that for a file which is open for appending. The file then grows until the command ends.
    const { file } = this;
    unlessSystemError(() => ftruncateSync(file));
  }
}

function openNameless(): number | undefined {
  const path = join(tmpdir(), `trib-exec-${randomUUID()}`);
  return unlessSystemError(() => {
    const file = openSync(path, 'ax+', 0o600);
    unlinkSync(path);
    return file;
  });
}
