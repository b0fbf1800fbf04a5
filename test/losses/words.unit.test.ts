import { expect, it } from 'vitest';
import { rendered } from '../../src/core/render.ts';
import type { MoveAttempt } from '../../src/losses/evidence/records.ts';
import { assess } from '../../src/losses/judge/assess.ts';
import { KeyFates } from '../../src/losses/judge/key-fates.ts';
import { inWords } from '../../src/losses/words/failures.ts';
import { Journal } from '../../src/move/journal/journal.ts';

const node = (port: number) => ({ id: `id-${port}`, address: { host: '127.0.0.1', port } });
const attempt = {
  source: node(7000),
  target: node(7001),
  sourceReplicas: [],
  targetReplicas: [],
} as unknown as MoveAttempt;

const messagesOf = (verdict: KeyFates): string[] =>
  assess(new Journal(), {
    of: 'target',
    attempt,
    change: { is: 'promoted' },
    master: attempt.target,
    fates: verdict,
    oldCopies: 0,
    files: [],
    mayReturnWithKeys: false,
    holder: undefined,
  }).verdicts.map((one) => rendered(inWords(one).message));

it('says that no key is missing only if none was lost', () => {
  const verdict = new KeyFates();
  verdict.add('unknown', 7, 0);
  expect(messagesOf(verdict)).toEqual([expect.stringContaining('It found none missing')]);
  verdict.add('lost', 7, 2);
  expect(messagesOf(verdict)).toEqual([
    expect.stringContaining('2 keys were lost in slot 7'),
    expect.stringContaining('It found no others missing'),
  ]);
});
