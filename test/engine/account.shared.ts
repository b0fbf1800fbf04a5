/** What the tests of account.*test.ts share. */

import { systemClock } from '../../src/core/clock.ts';
import type { OperationOptions, TribEvent } from '../../src/index.ts';
import { Pace } from '../../src/throttle/pace.ts';
import { runToEnd, type Scene } from './scene.ts';

/** Runs the command slowly, and pauses it for `work` after its first keys. */
export function withPause(
  scene: Scene,
  work: () => Promise<unknown>,
  onEvent?: (event: TribEvent) => unknown,
  options: OperationOptions = {},
) {
  const pace = new Pace(undefined, systemClock);
  let keys = 0;
  return runToEnd(scene.begin({ ...options, pace }, { keysPerSecond: 1000 }), async (event) => {
    await onEvent?.(event);
    if ((event.type !== 'keys-moved' && event.type !== 'keys-written') || keys >= 200) return;
    keys += event.keys;
    if (keys < 200) return;
    pace.change({ paused: true });
    await work();
    pace.change({ paused: false, keysPerSecond: null });
  });
}
