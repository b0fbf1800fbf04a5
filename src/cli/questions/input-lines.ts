/**
 * Reads standard input line by line. All prompts share it, so one pipe can contain a password
 * and the answers after it. Nothing is read before the first prompt.
 */

import type { TextDecoder } from 'node:util';
import { TribError } from '../../core/errors.ts';
import { enforce, limits, OverLimit } from '../../core/limits.ts';
import { decoderFor } from '../files/text.ts';
import { writeError } from '../process/standard-streams.ts';

const linesByInput = new WeakMap<NodeJS.ReadableStream, AsyncGenerator<string, undefined>>();

/** Returns undefined at the end of the input. Throws a TribError ("usage") for a line above the limit. */
export async function nextInputLine(): Promise<string | undefined> {
  const { stdin } = process;
  if (stdin.isTTY) return typedLine(stdin);
  try {
    return (await linesByInput.getOrInsertComputed(stdin, () => linesOf(stdin)).next()).value;
  } catch (error) {
    if (!(error instanceof OverLimit)) throw error;
    throw new TribError('usage', `Cannot use standard input: ${error.message}.`);
  }
}

/** A terminal delivers one line at a time. Release it afterwards: the keys that pace a move are read from it too. */
function typedLine(terminal: NodeJS.ReadStream): Promise<string | undefined> {
  // After Ctrl-C, the shell's prompt would follow the question.
  const endLine = (): void => writeError('\n');
  return new Promise((resolve) => {
    const end = (chunk?: Buffer): void => {
      process.off('exit', endLine);
      terminal.off('data', end).off('end', end).pause();
      resolve(chunk?.toString().replace(/\n$/, ''));
    };
    process.on('exit', endLine);
    terminal.on('data', end).on('end', end).resume();
  });
}

async function* linesOf(input: NodeJS.ReadableStream): AsyncGenerator<string, undefined> {
  let text = '';
  let decoder: TextDecoder | undefined;
  for await (const chunk of input) {
    const bytes = Buffer.from(chunk);
    decoder ??= decoderFor(bytes);
    text += decoder.decode(bytes, { stream: true });
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n')) {
      yield text.slice(0, end);
      text = text.slice(end + 1);
    }
    enforce(limits.line, text.length);
  }
  text += decoder?.decode() ?? '';
  if (text !== '') yield text;
  return undefined;
}
