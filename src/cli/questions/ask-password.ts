/** Prompts for a password: without echo on a terminal, as the next line of a pipe otherwise. */

import { TribError } from '../../core/errors.ts';
import { mentionFlag, say } from '../../core/text.ts';
import { requireText } from '../files/text.ts';
import { nextInputLine } from './input-lines.ts';
import { inquire } from './inquire.ts';

/** expect scripts wait for "password: ", without bold type. The sequence that clears the line keeps inquirer from trimming the space. */
const theme = { style: { message: (text: string) => `${text} \x1b[K` } };

/** `flag` is the flag that requested the prompt. Throws a TribError ("usage") if no password is given. */
export async function askPassword(question: string, flag: string): Promise<string> {
  // Prompts on standard error, since standard output may be redirected.
  const password = process.stdin.isTTY
    ? await inquire<string>(
        { name: 'answer', type: 'password', message: question, mask: '*', theme },
        process.stderr,
      )
    : await nextInputLine();
  if (password !== undefined && password !== '') return requireText(password.replace(/\r$/, ''), flag);
  throw new TribError('usage', say`${mentionFlag(flag)} got no password from the terminal or a pipe.`);
}
