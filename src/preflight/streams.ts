/**
 * Finds the streams that an atomic migration could change. It sends a stream as commands, and XCLAIM drops the pending entry
 * of a message that was trimmed or deleted (redis#15729). MIGRATE keeps these. Some releases also drop a
 * stream with an empty node, whereas MIGRATE leaves it on its source.
 */

import { type Command, ifFailed, isAbsent } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { escapeKey } from '../core/escape.ts';
import { say, type Text } from '../core/text.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { fieldsOf } from '../protocol/text/fields.ts';
import { cutOf } from '../protocol/text/history.ts';
import {
  commandStats,
  hasAppendOnlyFile,
  type InfoFields,
  infoKeyCount,
  infoNumber,
} from '../protocol/text/info.ts';
import { serverHasBug } from '../protocol/text/server-bugs.ts';
import { serverHas } from '../protocol/text/server-replies.ts';
import { keysIn } from '../survey/slot-keys.ts';
import type { Connect, Flow, FragileStreams } from './facts.ts';
import { migrateOr, note, type Rule, refusedUnless, warning } from './rule.ts';

const keysPerScan = 2000;
const maxScans = 50;
const maxStreams = 2000;

interface Stream {
  readonly key: Buffer;
  /** The reply to XINFO STREAM. */
  readonly fields: ReadonlyMap<string, string>;
}

export class StreamFinder {
  /** By the ID of their master. Undefined if there are too many keys to tell. */
  readonly #found = new Map<string, Promise<Stream[] | undefined>>();

  /** Returns the sources that have such streams in their moving slots, or may have. Only reads. */
  async find(flows: readonly Flow[], connect: Connect): Promise<FragileStreams[]> {
    const ofFlows = flows.map(async ({ step, way, source, target, keys }): Promise<FragileStreams[]> => {
      if (step.kind !== 'move-slots' || way !== 'atomic' || keys === 0) return [];
      if (source === undefined || serverHas(source.info, 'migrates-without-fork')) return [];
      const kinds: FragileStreams['kind'][] = [];
      if ([source, target].some(({ info }) => serverHasBug(info, 'drops-pending-entries')))
        kinds.push('trimmed');
      if (serverHasBug(target.info, 'rejects-empty-stream-nodes')) kinds.push('emptied');
      if (kinds.length === 0) return [];
      const all = await this.#found.getOrInsertComputed(source.id, () =>
        search(connect(source), source.info),
      );
      const slots = SlotSet.fromRanges(step.slots);
      const moving = all?.filter(({ key }) => slots.has(keySlot(key.latin1Slice())));
      return kinds.flatMap((kind) => {
        const { isIn, mayBeOn } = signs[kind];
        if (moving === undefined) return mayBeOn(source.info) ? { source: source.name, kind } : [];
        const example = moving.find(({ fields }) => isIn(fields))?.key;
        return example === undefined ? [] : { source: source.name, kind, example };
      });
    });
    return (await Promise.all(ofFlows)).flat();
  }
}

/**
 * For each kind of fragile stream: how to recognize one, and how to suspect one from INFO if
 * trib cannot list the streams.
 */
const signs = {
  trimmed: { isIn: isCapped, mayBeOn: mayHaveGroups },
  emptied: {
    isIn: (stream: Stream['fields']) => (stream.get('max-deleted-entry-id') ?? '0-0') !== '0-0',
    mayBeOn: (info: InfoFields) => hasRun(info, 'xdel', 'xdelex', 'xackdel'),
  },
};

/**
 * True if the master may have consumer groups. Its command statistics say nothing about keys that it has loaded from a
 * file or from a master. XCLAIM counts too, because a replica executes it for each entry that a consumer reads.
 */
function mayHaveGroups(info: InfoFields): boolean {
  const hasLoaded = (infoNumber(info, 'rdb_last_load_keys_loaded') ?? 1) > 0 || hasAppendOnlyFile(info);
  return hasLoaded || cutOf(info) !== undefined || hasRun(info, 'xreadgroup', 'xclaim');
}

function hasRun(info: InfoFields, ...commands: readonly string[]): boolean {
  return commands.some((command) => commandStats(info).has(command));
}

/** True if the server may have any stream. */
export function mayHaveStreams(info: InfoFields): boolean {
  return mayHaveGroups(info) || hasRun(info, 'xadd', 'restore', 'restore-asking');
}

function ask(client: NodeClient, commands: readonly Command[]) {
  return client.pipeline(commands, { repeatable: true }).catch(ifFailed(undefined));
}

/** Lists the streams in the database of the client. Undefined if there are too many keys, or the server refuses. */
export async function listStreams(client: NodeClient, info: InfoFields): Promise<Buffer[] | undefined> {
  if (infoKeyCount(info) > keysPerScan * maxScans) return undefined;
  const streams: Buffer[] = [];
  let cursor = '0';
  do {
    const [page] = (await ask(client, [['SCAN', cursor, 'COUNT', keysPerScan, 'TYPE', 'stream']])) ?? [];
    if (!Array.isArray(page) || streams.push(...keysIn(page[1])) > maxStreams) return undefined;
    cursor = String(page[0]);
  } while (cursor !== '0');
  return streams;
}

async function search(client: NodeClient, info: InfoFields): Promise<Stream[] | undefined> {
  const streams = await listStreams(client, info);
  if (streams === undefined) return undefined;
  const replies =
    streams.length === 0
      ? []
      : await ask(
          client,
          streams.map((key) => ['XINFO', 'STREAM', key]),
        );
  if (replies === undefined || !replies.every((reply) => Array.isArray(reply) || isAbsent(reply)))
    return undefined;
  return streams.map((key, index) => ({ key, fields: fieldsOf(replies[index]) }));
}

/** Its groups can have such entries at any time. */
function isCapped(stream: ReadonlyMap<string, string>): boolean {
  return (
    Number(stream.get('groups')) > 0 && Number(stream.get('entries-added')) > Number(stream.get('length'))
  );
}

function describeRisk({ source, kind, example }: FragileStreams): Text {
  const name = example && escapeKey(example);
  if (kind === 'emptied')
    return say`${mention(source)} has deleted entries of ${name === undefined ? 'streams' : `the stream ${name}`}, and an atomic migration to this release loses a stream that XDEL and XTRIM have left with an empty node.`;
  const has = name === undefined ? 'may have consumer groups' : `has the trimmed stream ${name}`;
  return say`${mention(source)} ${has}, and an atomic migration drops the pending entries of trimmed or deleted messages.`;
}

export const streamsRule: Rule = {
  name: 'streams',
  reason: 'data-at-risk',
  judge: ({ fragileStreams = [], dialect, options }) =>
    fragileStreams.map((streams) => {
      const risk = describeRisk(streams);
      if (dialect === undefined) return note(say`${risk} The slots move with MIGRATE.`);
      return streams.example === undefined
        ? warning(risk, 'To keep them, use --engine migrate.')
        : refusedUnless(options.allowDataLoss, risk, migrateOr('--allow-data-loss'));
    }),
};
