import { expect, it } from 'vitest';
import type { Leg } from '../../src/move/journal/records.ts';
import { Verdict } from '../../src/move/verdict/verdict.ts';
import { describeVerdict } from '../../src/move/verdict/words.ts';

const node = (port: number) => ({ id: `id-${port}`, address: { host: '127.0.0.1', port } });
const leg = { source: node(7000), target: node(7001), targetReplicas: [] } as unknown as Leg;

const messagesOf = (verdict: Verdict): string[] =>
  describeVerdict(verdict, { leg, event: 'restarted', master: leg.target, oldCopies: 0 }).map(
    ({ message }) => message,
  );

it('says that no key is missing only if none was lost', () => {
  const verdict = new Verdict();
  verdict.add('unknown', 7, 0);
  expect(messagesOf(verdict)).toEqual([expect.stringContaining('It found none missing')]);
  verdict.add('lost', 7, 2);
  expect(messagesOf(verdict)).toEqual([
    expect.stringContaining('2 keys were lost in slot 7'),
    expect.stringContaining('It found no others missing'),
  ]);
});
