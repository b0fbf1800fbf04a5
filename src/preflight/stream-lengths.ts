/** Finds the streams that would crash a server of another release at their first read (redis#16078). Only reads. */

import { type Command, ifFailed, isAbsent, type Reply } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { advice, asAlternative, withFlag } from '../core/advice.ts';
import { escapeKey } from '../core/escape.ts';
import { say } from '../core/text.ts';
import { withLengthForm } from '../protocol/rdb/back-lengths.ts';
import { DUMP_FOOTER_BYTES } from '../protocol/rdb/dump.ts';
import { LEAST_AMBIGUOUS_BYTES } from '../protocol/rdb/listpack.ts';
import { unlessMalformed } from '../protocol/rdb/malformed.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoDatabases } from '../protocol/text/info.ts';
import { releaseWithFix } from '../protocol/text/releases.ts';
import { hasShortLengths, readsLengthsOf } from '../protocol/text/server-bugs.ts';
import { brandedVersion, versionOf } from '../protocol/text/server-replies.ts';
import { type Connect, type Flow, hasSource, type Server, type UnreadableStreams } from './facts.ts';
import { type Rule, refusedUnless, warning } from './rule.ts';
import { listStreams, mayHaveStreams } from './streams.ts';

/** DUMP blocks the source for about a millisecond for each megabyte. */
const maxBytes = { ofStream: 2 ** 25, ofSource: 2 ** 28 };
/** trib converts the values on the other ways. */
const ways: readonly Flow['way'][] = ['migrate', 'atomic', 'import', 'replicate', 'take-over', 'promote'];

interface Found {
  readonly keys: readonly Buffer[];
  /** False if trib could not look at every stream. */
  readonly isComplete: boolean;
}

export class StreamLengths {
  readonly #found = new Map<string, Promise<Found>>();

  async find(flows: readonly Flow[], connect: Connect): Promise<UnreadableStreams[]> {
    const crossing = flows
      .filter(hasSource)
      .filter(
        ({ way, keys, source, target }) =>
          ways.includes(way) && (keys > 0 || way === 'promote') && !readsLengthsOf(source.info, target.info),
      );
    const ofFlows = crossing.map(async ({ step, source, target }): Promise<UnreadableStreams[]> => {
      const isShort = hasShortLengths(target.info);
      const { keys, isComplete } = await this.#found.getOrInsertComputed(`${source.name} ${isShort}`, () =>
        search(connect(source), source, isShort),
      );
      const slots = step.kind === 'move-slots' ? SlotSet.fromRanges(step.slots) : undefined;
      const example = keys.find((key) => slots?.has(keySlot(key.latin1Slice())) ?? true);
      return example !== undefined || (!isComplete && mayHaveStreams(source.info))
        ? [{ source, target, example }]
        : [];
    });
    return (await Promise.all(ofFlows)).flat();
  }
}

/** Finds the streams that would have to be converted to the form of the target. */
async function search(source: NodeClient, { info }: Server, isShort: boolean): Promise<Found> {
  const keys: Buffer[] = [];
  let [isComplete, leftBytes] = [true, maxBytes.ofSource];
  for (const client of infoDatabases(info).map(({ database }) => source.in(database))) {
    const streams = await largeStreams(client, info);
    isComplete &&= streams !== undefined;
    for (const { key, bytes } of streams ?? []) {
      const [payload] =
        bytes <= Math.min(maxBytes.ofStream, leftBytes) ? await ask(client, [['DUMP', key]]) : [];
      isComplete &&= Buffer.isBuffer(payload) || payload === null;
      if (!Buffer.isBuffer(payload)) continue;
      leftBytes -= bytes;
      const object = { type: payload[0] as number, body: payload.subarray(1, -DUMP_FOOTER_BYTES) };
      if (unlessMalformed(object, () => withLengthForm(object, isShort)) !== object) keys.push(key);
    }
  }
  return { keys, isComplete };
}

/** The streams that are large enough for such an entry. The size is NaN if the server does not tell. */
async function largeStreams(client: NodeClient, info: Server['info']) {
  const streams = await listStreams(client, info);
  const sizes = streams?.length
    ? await ask(
        client,
        streams.map((key) => ['MEMORY', 'USAGE', key, 'SAMPLES', 0]),
      )
    : [];
  return streams
    ?.map((key, at) => ({ key, bytes: isAbsent(sizes[at]) ? 0 : Number(sizes[at]) }))
    .filter(({ bytes }) => !(bytes < LEAST_AMBIGUOUS_BYTES));
}

function ask(client: NodeClient, commands: readonly Command[]): Promise<Reply[]> {
  return client.pipeline(commands, { repeatable: true }).catch(ifFailed([]));
}

/** The release that reads both forms. An older target needs the one that has fixed the bug of its source. */
function fixFor({ source, target }: UnreadableStreams): string {
  const fixed = releaseWithFix(
    versionOf((hasShortLengths(target.info) ? target : source).info),
    'shortens-listpack-lengths',
  );
  return `${fixed?.brand === 'valkey' ? 'Valkey' : 'Redis'} ${fixed?.major}.${fixed?.minor}.${fixed?.patch}`;
}

export const streamLengthsRule: Rule = {
  name: 'stream-lengths',
  reason: 'data-at-risk',
  judge: ({ unreadableStreams = [], options }) =>
    unreadableStreams.map((found) => {
      const { source, target, example } = found;
      const effect = say`${mention(target.name)} (${brandedVersion(target.info)}) would crash when a client reads`;
      const upgrade = say`Run ${fixFor(found)} or newer on ${mention(target.name)}.`;
      if (example === undefined)
        return warning(
          say`trib cannot look at all streams of ${mention(source.name)} (${brandedVersion(source.info)}). If one has a message of exactly 16378 bytes, ${effect} it.`,
          upgrade,
        );
      return refusedUnless(
        options.allowDataLoss,
        say`${effect} the stream "${escapeKey(example)}" of ${mention(source.name)} (${brandedVersion(source.info)}), because these releases encode one of its messages differently.`,
        [
          upgrade,
          asAlternative(
            say`Or copy the keys to another cluster, which converts them: ${advice`trib sync NEW_HOST:PORT --from ${source.name}`}`,
          ),
          asAlternative(withFlag('To go on anyway, add --allow-data-loss.', '--allow-data-loss')),
        ],
      );
    }),
};
