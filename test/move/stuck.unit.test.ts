import { expect, it } from 'vitest';
import type { Ends } from '../../src/move/ends.ts';
import { whyStuck } from '../../src/move/migrate/stuck.ts';
import { StuckSlot } from '../../src/move/migrate/stuck-slot.ts';

it('A slot that has large keys in several databases is named once', () => {
  const node = { address: { host: '127.0.0.1', port: 7000 } };
  const ends = { source: node, step: { target: node } } as Ends;
  const keysIn = (...databases: number[]) =>
    databases.map((database) => ({ key: Buffer.from('big'), database, why: 'skipped' as const }));
  const stuck = [new StuckSlot(50, keysIn(0)), new StuckSlot(4, keysIn(0, 1, 2))];
  expect(whyStuck(ends, stuck, []).hint).toContain('Slots 4,50 stay open');
});
