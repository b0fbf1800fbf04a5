/** Asks one question on a terminal. */
import type { Answers, DistinctQuestion } from 'inquirer';
import { nothingChanged } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { paintFor, plainPaint } from '../views/style.ts';
import { withoutSpinner } from '../views/terminal/open-question.ts';

type Question = DistinctQuestion<Answers<'answer'>>;

/** Throws a TribError ("interrupted") after Ctrl-D, which inquirer would wait out for ever. */
export async function inquire<Answer>(
  question: Question,
  output: NodeJS.WriteStream = process.stdout,
): Promise<Answer> {
  const { argv, env } = process;
  if (paintFor(true, !argv.includes('--no-color'), env) !== plainPaint) return ask(question, output);
  // inquirer has no switch for colours: it paints with util.styleText, which obeys this variable first.
  const before = env['FORCE_COLOR'];
  env['FORCE_COLOR'] = '0';
  try {
    return await ask(question, output);
  } finally {
    if (before === undefined) delete env['FORCE_COLOR'];
    else env['FORCE_COLOR'] = before;
  }
}

async function ask<Answer>(question: Question, output: NodeJS.WriteStream): Promise<Answer> {
  const { inquirer } = await import('./inquirer.ts');
  const { stdin } = process;
  const ended = new AbortController();
  // At the end of the input, readline closes and pauses its stream.
  const onKey = (_: unknown, key?: { ctrl?: boolean; name?: string }): void => {
    if (key?.ctrl === true && key.name === 'd') setImmediate(() => stdin.isPaused() && ended.abort());
  };
  stdin.on('keypress', onKey);
  try {
    const prompt = inquirer.createPromptModule({ output, signal: ended.signal });
    return (await withoutSpinner(() => prompt<Answers<'answer'>>([question]))).answer;
  } catch (error) {
    throw ended.signal.aborted ? new TribError('interrupted', nothingChanged) : error;
  } finally {
    stdin.off('keypress', onKey);
  }
}
