import { expect, it } from 'vitest';
import { explainFailure, migrationDenied, reportedFailure } from '../../src/move/atomic/failure.ts';
import type { Ends } from '../../src/move/ends.ts';
import type { SlotMigration } from '../../src/protocol/text/slot-migrations.ts';

const [source, target] = [7000, 7001].map((port) => ({ address: { host: '127.0.0.1', port } }));
const ends = { source, target, targetInfo: new Map() } as unknown as Ends;

it.each([
  ['Connection lost to target', 'The slots stay with 127.0.0.1:7000, with all their keys.'],
  ['ERR Slots are not served by this node.', '127.0.0.1:7000 does not own them any more.'],
  ['Slots are no longer owned by myself', '127.0.0.1:7000 does not own them any more.'],
])('says where the slots are after a migration has failed with "%s"', (said, outcome) => {
  expect(reportedFailure(ends, [{ first: 0, last: 3 }], said).hint).toContain(outcome);
});

it('advises fix if open slots block a migration', () => {
  const said = 'ERR Slots are being manually imported';
  const { hint } = migrationDenied(ends, [{ first: 0, last: 3 }], said);
  expect(hint).toContain('close the open slots first');
});

it('does not fall back to MIGRATE if only the target reports that it is out of memory', () => {
  const listed = (message: string) =>
    ({ message, slots: [{ first: 0, last: 3 }] }) as unknown as SlotMigration;
  const mishaps = { overruns: 0, busy: '' };
  const [ofSource, ofTarget] = [
    listed('Connection lost to target'),
    listed('Ran out of memory (OOM) during slot import'),
  ];
  const error = explainFailure(ends, ofSource, ofTarget, mishaps, mishaps);
  expect(error.message).toContain('127.0.0.1:7001 reports: Ran out of memory');
  expect(error.failure.allowsMigrate).toBe(false);
});
