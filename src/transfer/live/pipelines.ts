/** Builds the pipeline for the keys of one master: their commands between two INFO replication. Pure. */

import type { Command, EncodedCommands } from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import { sumOf } from '../../core/collections.ts';
import { requestBoundBytes, writeRequest } from '../../protocol/resp/write-request.ts';
import type { KeyName } from '../write/entries.ts';

export interface KeyRequest extends KeyName {
  readonly commands: readonly Command[];
  /** The node that imports the slot, after ASK. */
  readonly importer: Peer | undefined;
}

/** A command without its last argument, which is a key. */
export type KeyCommand = readonly string[];

export const replication: readonly string[] = ['INFO', 'replication'];
const asking: readonly string[] = ['ASKING'];

export function pipelineOf(requests: readonly KeyRequest[]): Command[] {
  const sent: Command[] = [replication];
  for (const { commands, importer } of requests) {
    for (const command of commands) {
      if (importer !== undefined) sent.push(asking);
      sent.push(command);
    }
  }
  sent.push(replication);
  return sent;
}

/** Runs `commands` for the key of each request. Creates no object for a key, which would take most of the time. */
export function pipelineWithKeys(
  requests: readonly KeyRequest[],
  commands: readonly KeyCommand[],
): EncodedCommands {
  const templates = commands.map((command) => [...command, '']);
  const bytesEach = sumOf(templates, (words) => requestBoundBytes(asking) + requestBoundBytes(words));
  const into = Buffer.allocUnsafe(
    sumOf(requests, ({ key }) => bytesEach + commands.length * key.length) +
      2 * requestBoundBytes(replication),
  );
  let at = writeRequest(into, 0, replication);
  let length = 2;
  for (const { key, importer } of requests) {
    for (const words of templates) {
      if (importer !== undefined) at = writeRequest(into, at, asking);
      words[words.length - 1] = key;
      at = writeRequest(into, at, words);
      length += importer === undefined ? 1 : 2;
    }
  }
  return { name: 'INFO', length, bytes: into.subarray(0, writeRequest(into, at, replication)) };
}
