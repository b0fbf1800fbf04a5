/** Fails a file of the unit tier that spawns a process. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { afterAll, expect } from 'vitest';

let spawned = 0;
const count = (): void => {
  spawned++;
};
subscribe('child_process', count);
afterAll(() => {
  unsubscribe('child_process', count);
  expect(spawned, 'Spawned processes. Take this file out of unitFiles in test/tiers/files.ts').toBe(0);
});
