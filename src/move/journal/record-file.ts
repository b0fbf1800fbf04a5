/** A file of JSON lines that only grows, and that only its owner can read. Everything here throws the errors of the system. */
import {
  appendFileSync,
  closeSync,
  createReadStream,
  fdatasync,
  ftruncateSync,
  openSync,
  rmSync,
} from 'node:fs';
import { dirname } from 'node:path';
import type * as v from 'valibot';
import { makeFolder } from '../../core/make-folder.ts';
import { syncFolder } from '../../core/platform.ts';
import { tryParseJson } from '../../core/schema.ts';

export class RecordFile<Item> {
  readonly path: string;
  #bytes = 0;
  #file: number | undefined;

  /** The first record creates the file. */
  constructor(path: string) {
    this.path = path;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Afterwards the record outlasts this process. */
  append(record: Item): void {
    if (this.#file === undefined) {
      makeFolder(dirname(this.path));
      this.#file = openSync(this.path, 'a', 0o600);
      syncFolder(dirname(this.path));
    }
    const line = Buffer.from(`${JSON.stringify(record)}\n`);
    try {
      appendFileSync(this.#file, line);
    } catch (error) {
      // A part of this line would spoil the next one.
      ftruncateSync(this.#file, this.#bytes);
      throw error;
    }
    this.#bytes += line.length;
  }

  /** Afterwards all records outlast a power failure. */
  sync(): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#file === undefined) resolve();
      else fdatasync(this.#file, (error) => (error ? reject(error) : resolve()));
    });
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }

  remove(): void {
    this.close();
    rmSync(this.path, { force: true });
    this.#bytes = 0;
  }
}

/** Skips a line that a crash has left incomplete. */
export async function* readRecords<Item>(
  path: string,
  schema: v.GenericSchema<unknown, Item>,
): AsyncGenerator<Item> {
  let parts: string[] = [];
  for await (const chunk of createReadStream(path, 'utf8')) {
    const lines = String(chunk).split('\n');
    const rest = lines.pop() ?? '';
    for (const line of lines) {
      const record = tryParseJson([...parts, line].join(''), schema);
      parts = [];
      if (record !== undefined) yield record;
    }
    parts.push(rest);
  }
}
