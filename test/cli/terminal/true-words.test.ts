/** Wordings that were once misleading, and the notes that tell how far a run is. */

import { expect, it } from 'vitest';
import { withPasswords } from '../../../src/cli/endings/continuation.ts';
import type { Session } from '../../../src/cli/session.ts';
import { plainPaint, signsFor } from '../../../src/cli/views/style.ts';
import { Progress } from '../../../src/cli/views/terminal/progress.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import { nameOfRef } from '../../../src/plan/steps/step-kind.ts';
import { listRanges } from '../../../src/protocol/slots/slot-set.ts';
import { remedyForFormat } from '../../../src/transfer/readable/remedy.ts';
import { fillSlots } from '../../helpers/data/filled-slots.ts';
import { plain } from '../../helpers/programs/plain.ts';
import { trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { moveWords, start } from '../busy-masters.shared.ts';

simulated();

it('A long list of slots shows its beginning, and counts the rest', () => {
  const ranges = Array.from({ length: 100 }, (_, at) => ({ first: 3 * at, last: 3 * at }));
  expect(listRanges(ranges)).toBe('0,3,6 and 97 more');
});

it('A node without an address is named by its ID', () => {
  expect(nameOfRef({ id: 'ab'.repeat(20), address: { host: '', port: 0 } })).toBe('abababab...');
});

it.each([
  ['typed', 'To continue, set REDISCLI_AUTH and run'],
  ['environment', 'To continue'],
])('The advice for a password that was %s is "%s"', (password, words) => {
  expect(plain(withPasswords('To continue', { sides: { cluster: { password } } } as Session))).toBe(words);
});

it('A move to an older release is told about sync', () => {
  const info = (version: string) => new Map([['redis_version', version]]);
  expect(plain(remedyForFormat('b:1', info('8.2.0'), info('7.2.0')))).toMatch(/upgrade b:1 first.*trib sync/);
});

it('A sync says that it waits for the snapshot', () => {
  const session = { isTerminal: true, width: 80, paint: plainPaint, signs: signsFor({}) } as Session;
  const event = { type: 'sync-progress', written: 24, total: 50_387, awaitsSnapshot: true } as TribEvent;
  expect(plain(new Progress(session, () => 0).saw(event))).toBe("Waiting for the source's snapshot");
});

it.each([
  [10, 3],
  [10_000, 0],
])('A piped reshard of 350 keys at --rate %i says %i times how far it is', async (rate, times) => {
  const live = await start('bundled');
  await fillSlots(live, 35, 10);
  const { stdout, stderr, code } = await trib([...moveWords(live, 35, 'migrate'), '--rate', String(rate)]);
  const notes = `${stdout}${stderr}`.match(/\d+% done: \d+ of 35 slots, about .+ left\./g) ?? [];
  expect([code, notes.length]).toEqual([0, times]);
});
