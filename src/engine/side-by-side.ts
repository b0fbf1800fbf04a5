/**
 * Schedules steps in which one node sends keys to another: each starts as soon as no running step conflicts with it.
 *
 * With MIGRATE, a node sends to one target at a time and never sends and receives at once: slots open in both
 * directions confuse clients, and two servers that MIGRATE to each other block until the timeout of MIGRATE. A node
 * may send atomic migrations to several targets, but a server refuses them while it has open slots, and Redis takes part
 * in only one at a time.
 *
 * Beside applications, a target receives from one source at a time: the others would wait for it, and their clients with them.
 */

import type { StepContext, Turn } from '../context/context.ts';
import type { Engine, Step } from '../plan/plan.ts';
import { KeysDiffer } from '../transfer/keys-differ.ts';

/** Limit of concurrent steps; more streams would only wait for each other. */
const maxAtOnce = 8;

export interface Pair {
  readonly source: { readonly id: string };
  readonly target: { readonly id: string };
}

/**
 * "exclusive": an atomic migration that needs both nodes for itself. "undecided": the step has yet to query which
 * migrations its nodes support.
 */
type Way = Exclude<Engine, 'auto'> | 'exclusive' | 'undecided';

interface Entry {
  readonly step: Pair;
  readonly way: Way;
}

/**
 * A promise for each step, with what is left of it. Steps that an interruption kept from starting are returned whole.
 */
export function runConcurrently<PairedStep extends Step & Pair>(
  steps: readonly PairedStep[],
  run: (step: PairedStep, turn: Turn) => Promise<Step[]>,
  context: Pick<StepContext, 'signal'>,
  hasClients: (step: PairedStep) => boolean = () => false,
): Promise<Step[]>[] {
  const running = new Map<PairedStep, Entry>();
  let waiting: (Entry & { readonly step: PairedStep; readonly begin: () => void })[] = [];
  let failed = false;

  const beginReady = (): void => {
    for (const entry of [...waiting]) {
      const free =
        running.size < maxAtOnce &&
        ![...running].some(
          ([step, other]) =>
            conflictsWith(other, entry) || (step.target.id === entry.step.target.id && hasClients(step)),
        );
      if (!free) continue;
      waiting = waiting.filter((other) => other !== entry);
      running.set(entry.step, entry);
      entry.begin();
    }
  };
  const whenFree = (step: PairedStep, way: Way): Promise<void> =>
    new Promise((begin) => {
      const entry = { step, way, begin };
      // A running step takes precedence over those that wait for its nodes.
      if (running.delete(step)) waiting.unshift(entry);
      else waiting.push(entry);
      beginReady();
    });

  return steps.map(async (step) => {
    await whenFree(step, 'undecided');
    try {
      if (context.signal.aborted || failed) return [step];
      return await run(step, { take: (way) => whenFree(step, way) });
    } catch (error) {
      // Differing keys do not affect other steps.
      if (!(error instanceof KeysDiffer)) failed = true;
      throw error;
    } finally {
      running.delete(step);
      beginReady();
    }
  });
}

function conflictsWith(running: Entry, next: Entry): boolean {
  const [a, b] = [running.step, next.step];
  const ways = [running.way, next.way];
  const shareNode = [a.source.id, a.target.id].some((id) => id === b.source.id || id === b.target.id);
  if (ways.includes('exclusive')) return shareNode;
  // A master that takes slots gets a new epoch, which could beat the claim of the target to which it gives others.
  if (a.source.id === b.target.id || a.target.id === b.source.id) return true;
  return ways.includes('atomic') ? shareNode && ways.includes('migrate') : a.source.id === b.source.id;
}
