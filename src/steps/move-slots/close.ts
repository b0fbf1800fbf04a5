/**
 * Closes moved slots. When the target claims a slot, the source deletes the keys that it still has in it. So right
 * before, the source must report a migrating slot as empty, and both nodes must still be the same masters.
 */

import type { Command, Reply } from '../../client/command.ts';
import { isFailing } from '../../cluster/merge.ts';
import type { StepContext } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { delay } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { type Attempt, poll } from '../../core/poll.ts';
import { formatRanges, rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { type NodeLine, parseNodes } from '../../protocol/text/nodes.ts';
import { clusterNodes, fetchNodes, isMaster } from '../../survey/cluster-nodes.ts';
import { emptinessCommands, keysLeft } from '../../survey/slot-keys.ts';
import { introduce } from '../meet/run.ts';
import { slotsOpenTo } from '../open-slots.ts';
import type { Ends } from './ends.ts';
import { giveToTarget, learnsOwner, notifySource, untilTakenIsKnown } from './set-slot.ts';

/** A new epoch may still be propagating, so a difference counts only if it persists. */
const maxTries = 30;
const retryPauseMs = 100;
/** Nodes report a new epoch with their next PING, within half a node timeout; a MEET carries it at once. */
const meetAtTry = 3;

/** Commands that check on the source whether migrating slots are empty. */
export function closingCommands(slots: readonly number[]): Command[] {
  return [...emptinessCommands(slots), clusterNodes];
}

/** Slots that cannot be closed yet. */
export interface Unclosed {
  /** The source still has keys of them; they stay open and with the source. */
  readonly held: readonly number[];
  /** The target owns them, but the source received keys at the last moment; it keeps these until they are moved. */
  readonly late: readonly number[];
}

/**
 * How long both nodes must be unchanged before the first slot is taken. During this time an old packet may arrive in
 * which the source claims slots, which would take a slot back (see set-slot.ts).
 */
const restMs = 50;

/** How the source learns that its slots are gone: from SETSLOT, from the target's packet, or later from `release`. */
export type NotifySource = 'setslot' | 'gossip' | 'later';

export class Closer {
  readonly #ends: Ends;
  readonly #context: StepContext;
  /** IDs of nodes that do not answer. */
  readonly #silent = new Set<string>();
  /** Resolves when the target may take slots. Rejects with a TribError if it never may. */
  readonly ready: Promise<unknown>;
  isReady = false;

  /** `cleared`: resolves when the target has no stale bits (see redis70-stale-claims.ts). */
  constructor(ends: Ends, context: StepContext, cleared: Promise<void>) {
    this.#ends = ends;
    this.#context = context;
    this.ready = Promise.all([cleared, delay(context.clock, restMs)]);
    // Callers that await it get the error; without one it must not count as unhandled.
    this.ready.then(
      () => {
        this.isReady = true;
      },
      () => {},
    );
  }

  /**
   * Gives the empty ones of the open slots to the target. `answers`: the source's replies to closingCommands. Throws
   * a TribError ("unsafe") if a node has changed.
   */
  async close(slots: readonly number[], answers: readonly Reply[], notify: NotifySource): Promise<Unclosed> {
    const { source } = this.#ends;
    const { counts, askedAgain } = await keysLeft(source, slots, answers);
    const empty = slots.filter((_, index) => counts[index] === 0);
    const held = slots.filter((_, index) => counts[index] !== 0);
    if (empty.length === 0) return { held, late: [] };
    const lines = askedAgain ? await fetchNodes(source) : parseNodes(String(answers.at(-1)));
    await verifyEnds(this.#ends, empty, lines, this.#context);
    this.#context.pace?.throttle.noteOwn(this.#ends.target, ['PUBLISH']);
    await giveToTarget(this.#ends, empty);
    return { held, late: notify === 'later' ? [] : await this.release(empty, notify) };
  }

  /** Like `closeTaken`, for slots that the target has just taken: its replicas must know of them first. */
  async release(slots: readonly number[], notify: NotifySource): Promise<number[]> {
    await untilTakenIsKnown(this.#ends, { slots, isLast: notify === 'gossip' }, this.#silent, this.#context);
    return this.closeTaken(slots, notify);
  }

  /** Like `close`, but queries the source first. */
  async closeDrained(slots: readonly number[], notify: NotifySource): Promise<Unclosed> {
    if (slots.length === 0) return { held: [], late: [] };
    await this.ready;
    const answers = await this.#ends.source.pipeline(closingCommands(slots), { repeatable: true });
    return this.close(slots, answers, notify);
  }

  /** Closes slots that the target owns. Returns those in which the source has keys. */
  async closeTaken(slots: readonly number[], notify: NotifySource): Promise<number[]> {
    if (slots.length === 0) return [];
    if (notify === 'gossip') await learnsOwner(this.#ends.source, this.#ends, slots, this.#context);
    return notifySource(this.#ends, slots);
  }
}

async function verifyEnds(
  ends: Ends,
  slots: readonly number[],
  firstSourceLines: readonly NodeLine[],
  context: StepContext,
): Promise<void> {
  const findDoubt = async ({ count }: Attempt): Promise<Doubt | undefined> => {
    const sourceLines = count === 1 ? firstSourceLines : await fetchNodes(ends.source);
    const found = findUnsafeState(ends, slots, sourceLines, await fetchNodes(ends.target));
    if (count === meetAtTry && found?.isEpoch === true)
      await introduce([[ends.step.source, ends.step.target]], context);
    return found;
  };
  const doubt = await poll(findDoubt, {
    clock: context.clock,
    pauseMs: retryPauseMs,
    until: (found, { count }) => found === undefined || count === maxTries,
  });
  if (doubt === undefined) return;
  throw new TribError(
    'unsafe',
    `Slots ${formatRanges(rangesOf(slots), ',')} were not moved, to avoid losing keys: ${doubt.reason}.`,
    { hint: `A node has probably failed over. See ${advice`trib check`}, then use ${advice`trib resume`}.` },
  );
}

interface Doubt {
  readonly reason: string;
  /** The target has not seen the config epoch of the source. */
  readonly isEpoch?: boolean;
}

/**
 * The reason why the slots must not change their owner now; undefined if there is none. A failover drops the
 * MIGRATING state, and the new master accepts keys that the target's claim would delete. Then one node sees another
 * epoch, role or state.
 */
function findUnsafeState(
  { step }: Ends,
  slots: readonly number[],
  sourceLines: readonly NodeLine[],
  targetLines: readonly NodeLine[],
): Doubt | undefined {
  const [sourceName, targetName] = [formatAddress(step.source.address), formatAddress(step.target.address)];
  const source = sourceLines.find(({ id }) => id === step.source.id);
  const target = targetLines.find(({ id }) => id === step.target.id);
  const sourceSeen = targetLines.find(({ id }) => id === step.source.id);
  if (!isMaster(source) || !source.flags.includes('myself'))
    return { reason: `${sourceName} is no longer a master` };
  if (!isMaster(target) || !target.flags.includes('myself'))
    return { reason: `${targetName} is no longer a master` };
  if (!isMaster(sourceSeen) || isFailing(sourceSeen))
    return { reason: `${targetName} does not see ${sourceName} as a master` };
  if (sourceSeen.configEpoch !== source.configEpoch) {
    return {
      reason: `${sourceName} has the config epoch ${source.configEpoch}, but ${targetName} sees ${sourceSeen.configEpoch}`,
      isEpoch: true,
    };
  }
  const owned = SlotSet.fromRanges(source.slots);
  const migrating = slotsOpenTo(source.migrating, step.target.id);
  const importing = slotsOpenTo(target.importing, step.source.id);
  for (const slot of slots) {
    if (!owned.has(slot)) return { reason: `${sourceName} no longer owns slot ${slot}` };
    if (!migrating.has(slot)) return { reason: `slot ${slot} is no longer migrating on ${sourceName}` };
    if (!importing.has(slot)) return { reason: `slot ${slot} is no longer importing on ${targetName}` };
  }
  return undefined;
}
