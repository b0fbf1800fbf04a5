/** Writes the log of --verbose: a line for each command that changes a server, and sums of those for slots and keys. */
import type { RequestListener } from '../../client/connection.ts';
import type { Clock, Timer } from '../../core/clock.ts';
import { counted } from '../../core/counted.ts';
import { formatRanges, SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { type Change, changesIn, SLOTS } from './changes.ts';

const sumEveryMs = 5000;
const maxRanges = 4;

/** Commands with the same node, text and reply. */
interface Sum {
  readonly text: string;
  /** When the first was sent, and when the last was answered. */
  readonly startMs: number;
  endMs: number;
  commands: number;
  keys: number;
  readonly slots: SlotSet;
}

export class CommandLog {
  readonly #clock: Clock;
  readonly #write: (text: string) => void;
  readonly #sums = new Map<string, Sum>();
  #timer: Timer | undefined;

  constructor(clock: Clock, write: (text: string) => void) {
    this.#clock = clock;
    this.#write = write;
  }

  readonly onRequest: RequestListener = (address, commands) => {
    const sentMs = this.#clock.nowMs();
    return (replies, failure) => {
      const changes = changesIn(commands, replies);
      if (changes.length === 0) return;
      const node = formatAddress(address);
      const silence = `no reply: ${failure?.code === 'timeout' ? 'timed out' : 'the connection has ended'}`;
      for (const change of changes)
        this.#add(`${node} ${change.command} -> ${change.reply ?? silence}`, change, sentMs);
      if (failure !== undefined || changes.every(({ isBulk }) => !isBulk)) this.flush();
      else this.#timer ??= this.#clock.after(sumEveryMs, () => this.flush());
    };
  };

  /** Writes the sums so far. */
  flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const sums = [...this.#sums.values()].sort((one, other) => one.startMs - other.startMs);
    this.#sums.clear();
    if (sums.length > 0) this.#write(sums.map(lineOf).join(''));
  }

  #add(text: string, { slots, keys }: Change, startMs: number): void {
    const sum = this.#sums.getOrInsertComputed(text, () => ({
      text,
      startMs,
      endMs: startMs,
      commands: 0,
      keys: 0,
      slots: new SlotSet(),
    }));
    sum.endMs = this.#clock.nowMs();
    sum.commands++;
    sum.keys += keys;
    for (const slot of slots) sum.slots.add(slot);
  }
}

function lineOf({ text, startMs, endMs, commands, keys, slots }: Sum): string {
  const amounts = [
    ...(commands > 1 ? [`${commands} commands`] : []),
    ...(keys > 0 ? [counted(keys, 'key')] : []),
    `${Math.round(endMs - startMs)} ms`,
  ];
  return `${new Date(startMs).toISOString()} ${text.replace(SLOTS, () => slotsText(slots))} (${amounts.join(', ')})\n`;
}

function slotsText(slots: SlotSet): string {
  const ranges = slots.ranges();
  if (ranges.length <= maxRanges) return formatRanges(ranges, ',');
  return `[${slots.size} slots within ${ranges[0]?.first}-${ranges.at(-1)?.last}]`;
}
