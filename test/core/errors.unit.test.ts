import { describe, expect, it } from 'vitest';
import { advice, asAlternative, type Hint } from '../../src/core/advice.ts';
import { TribError } from '../../src/core/errors.ts';
import { say } from '../../src/core/text.ts';

const nextOf = (hint: Hint) => new TribError('failed', 'It failed.', { hint }).next;

describe('next of an error', () => {
  it('has unquoted words, and marks placeholders, alternatives and what gives up data', () => {
    expect(
      nextOf([
        say`Restore: ${advice`trib restore FILE HOST:PORT --match ${'a b'}`}`,
        asAlternative(say`Or: ${advice`redis-cli -p 1 flushall`}`),
      ]),
    ).toEqual([
      {
        command: ['trib', 'restore', 'FILE', 'HOST:PORT', '--match', 'a b'],
        alternative: false,
        placeholders: ['FILE', 'HOST:PORT'],
        givesUpData: false,
      },
      {
        command: ['redis-cli', '-p', '1', 'flushall'],
        alternative: true,
        placeholders: [],
        givesUpData: true,
      },
    ]);
  });

  it('puts a command that undoes work after the one that finishes it', () => {
    const next = nextOf([advice`trib fix a:1 --roll-back`, advice`trib resume a:1`]);
    expect(next.map(({ command, alternative }) => `${command[1]} ${alternative}`)).toEqual([
      'resume false',
      'fix true',
    ]);
  });

  it('hands a pipe to a shell', () => {
    const line = "sh -c 'pass show' | redis-cli --askpass save";
    expect(nextOf({ ...advice`redis-cli --askpass save`, passwordFrom: 'pass show' })[0]?.command).toEqual([
      'sh',
      '-c',
      line,
    ]);
  });
});

it.each([
  ['connect', true, 'safe', true],
  ['connect', false, 'safe', false],
  ['connect', true, 'unknown', false],
  ['timeout', true, 'lost', false],
  ['auth', true, 'safe', false],
] as const)(
  'An error of %s, repeatable: %s, data %s, is retryable: %s',
  (code, mayBeRepeated, state, retryable) => {
    const error = new TribError(code, 'x').after({
      changed: true,
      mayBeRepeated,
      data: { state, summary: '' },
    });
    expect(error.retryable).toBe(retryable);
  },
);
