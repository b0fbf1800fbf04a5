/**
 * Keeps spinners off the terminal while a question is open, because they would overwrite it. Operations ask from
 * callbacks that know no view, and events from before a question can reach the view after it has begun.
 */

let isOpen = false;
let stopSpinner: (() => void) | undefined;

/** True if a spinner may run, because no question is open. Registers `stop`, which the next question calls. */
export function maySpin(stop: () => void): boolean {
  stopSpinner = stop;
  return !isOpen;
}

/** Stops the spinner, and lets none start until `ask` has ended. */
export async function withoutSpinner<Answer>(ask: () => Promise<Answer>): Promise<Answer> {
  stopSpinner?.();
  stopSpinner = undefined;
  isOpen = true;
  try {
    return await ask();
  } finally {
    isOpen = false;
  }
}
