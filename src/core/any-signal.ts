/** Combines abort signals. */
import { setMaxListeners } from 'node:events';

/** The work on each master may listen to the result. Node.js would print a warning from the eleventh listener. */
export function anySignal(...signals: readonly (AbortSignal | undefined)[]): AbortSignal {
  const signal = AbortSignal.any(signals.filter((given) => given !== undefined));
  setMaxListeners(0, signal);
  return signal;
}
