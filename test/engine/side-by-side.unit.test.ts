import { describe, expect, it } from 'vitest';
import { runConcurrently } from '../../src/engine/side-by-side.ts';
import type { MoveSlots } from '../../src/plan/plan.ts';
import { idOf } from '../helpers/fakes/views.ts';

/** "1>2": from node 1 to node 2. */
function moveOf(text: string): MoveSlots {
  const [source = 0, target = 0] = text.split('>').map(Number);
  const ref = (number: number) => ({ id: idOf(number), address: { host: 'h', port: number }, busPort: 0 });
  return { kind: 'move-slots', source: ref(source), target: ref(target), slots: [{ first: 0, last: 0 }] };
}

/** The moves that start at once, and those that start when the first of them has ended. */
function rounds(...texts: string[]): Promise<string[][]> {
  return roundsBeside([], texts);
}

/** `busy`: the nodes that applications use. */
async function roundsBeside(busy: number[], texts: string[]): Promise<string[][]> {
  const begun: string[][] = [[]];
  const enders: (() => void)[] = [];
  const all = runConcurrently(
    texts.map(moveOf),
    async ({ source, target }) => {
      begun.at(-1)?.push(`${source.address.port}>${target.address.port}`);
      await new Promise<void>((resolve) => enders.push(resolve));
      return [];
    },
    { signal: new AbortController().signal },
    ({ source }) => busy.includes(source.address.port),
  );
  while (enders.length > 0 || begun.flat().length < texts.length) {
    await new Promise((resolve) => setImmediate(resolve));
    if (enders.length === 0) continue;
    begun.push([]);
    enders.shift()?.();
  }
  await Promise.all(all);
  return begun.filter((round) => round.length > 0);
}

describe('runConcurrently', () => {
  it('gives a target one source at a time beside applications', async () => {
    expect(await roundsBeside([1, 2, 4], ['1>3', '2>3', '4>5'])).toEqual([['1>3', '4>5'], ['2>3']]);
  });

  it('moves slots from many sources at once', async () => {
    expect(await rounds('1>3', '2>3', '4>5')).toEqual([['1>3', '2>3', '4>5']]);
  });

  it('never lets a node send and receive, or send to two targets, at the same time', async () => {
    expect(await rounds('1>2', '2>3')).toEqual([['1>2'], ['2>3']]);
    expect(await rounds('1>2', '3>1')).toEqual([['1>2'], ['3>1']]);
    expect(await rounds('1>2', '1>3')).toEqual([['1>2'], ['1>3']]);
  });

  it('runs exclusive migrations side by side unless they share a node', async () => {
    const log: string[] = [];
    const all = runConcurrently(
      ['1>3', '2>3', '4>5'].map(moveOf),
      async ({ source }, turn) => {
        await turn.take('exclusive');
        log.push(source.address.port === 4 ? 'other' : 'shared');
        await new Promise((resolve) => setImmediate(resolve));
        log.push('end');
        return [];
      },
      { signal: new AbortController().signal },
    );
    await Promise.all(all);
    expect(log.slice(0, log.indexOf('end')).sort()).toEqual(['other', 'shared']);
  });

  it('starts no further move after a failure', async () => {
    const results = await Promise.allSettled(
      runConcurrently(
        ['1>2', '1>3'].map(moveOf),
        async ({ target }) => {
          if (target.address.port === 2) throw new Error('broken');
          return [];
        },
        { signal: new AbortController().signal },
      ),
    );
    expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled']);
    expect(results[1]).toMatchObject({ value: [{ target: { address: { port: 3 } } }] });
  });
});
