/**
 * Reads standard input line by line if it is not a terminal. All prompts share it, so one pipe can contain a password
 * and the answers after it. Nothing is read before the first prompt.
 */
import { getOrAdd } from '../core/collections.ts';

const linesByInput = new WeakMap<NodeJS.ReadableStream, AsyncGenerator<string, undefined>>();

/** Returns undefined at the end of the input. */
export async function nextInputLine(): Promise<string | undefined> {
  const { stdin } = process;
  return (await getOrAdd(linesByInput, stdin, () => linesOf(stdin)).next()).value;
}

async function* linesOf(input: NodeJS.ReadableStream): AsyncGenerator<string, undefined> {
  let text = '';
  for await (const chunk of input) {
    text += String(chunk);
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n')) {
      yield text.slice(0, end);
      text = text.slice(end + 1);
    }
  }
  if (text !== '') yield text;
  return undefined;
}
