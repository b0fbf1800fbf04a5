/** Lets a listener of the network act as the test. Otherwise it can run as trib, whose timers end with it. */
import type { Owner } from '../world/scheduler.ts';
import { world } from './faults.ts';

export function runAs<T>(owner: Owner | undefined, act: () => T): T {
  const { scheduler } = world();
  const former = scheduler.owner;
  scheduler.owner = owner;
  try {
    return act();
  } finally {
    scheduler.owner = former;
  }
}
