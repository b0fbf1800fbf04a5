/** Members that many kinds of steps have in common. */
import { none, notShown } from './step-kind.ts';

/** For a kind that gives no node keys, so that it needs no pacing and can run beside its neighbours. */
export const carriesNoKeys = { routes: none, runs: 'together', pacing: 'none' } as const;

/** For such a kind that also overwrites no data and leaves the expected roles as they are. */
export const keepsKeysAndRoles = { ...carriesNoKeys, discards: none, predict: none } as const;

/** For a kind of which the topology shows nothing: neither that it is done, nor that it cannot be done. */
export const leavesNoTrace = { whyNot: none, isDone: notShown } as const;
