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
  expect(spawned, 'Spawned processes. Take ".unit" out of the name of this file').toBe(0);
});
