/**
 * Parses and formats the lines of CLUSTER NODES and nodes.conf.
 * Source: https://redis.io/commands/cluster-nodes, Redis cluster.c clusterGenNodeDescription and clusterLoadConfig.
 */

import { formatRange, isSlot, type SlotRange, SlotSet } from '../slots/slot-set.ts';

export type NodeFlag =
  'myself' | 'master' | 'slave' | 'fail?' | 'fail' | 'handshake' | 'noaddr' | 'nofailover';

/** A slot that is being migrated. `nodeId` is the other node. */
export interface OpenSlot {
  readonly slot: number;
  readonly nodeId: string;
}

export interface NodeLine {
  readonly id: string;
  /**
   * "" if unknown: with the flag noaddr, or for the node itself before it has joined a cluster. IPv6 has no brackets.
   */
  readonly ip: string;
  readonly port: number;
  readonly busPort: number;
  /** Since Redis 7.0; "" if the node has none. */
  readonly hostname: string;
  /** Only in nodes.conf, since Redis 7.2. */
  readonly shardId?: string;
  readonly humanName?: string;
  /** Only in nodes.conf, since Valkey 9. */
  readonly clientPort?: number;
  readonly clientTlsPort?: number;
  /** In their original order, with unknown flags of newer servers. "noflags" is an empty list. */
  readonly flags: readonly (NodeFlag | (string & {}))[];
  readonly masterId: string | undefined;
  /** Unix ms, or 0 if no ping is pending. */
  readonly pingSentMs: number;
  readonly pongReceivedMs: number;
  readonly configEpoch: number;
  readonly linkState: 'connected' | 'disconnected';
  /** Ascending, with each slot once. */
  readonly slots: readonly SlotRange[];
  /** Migrating and importing slots are only in the line of the node that sent the reply. */
  readonly migrating: readonly OpenSlot[];
  readonly importing: readonly OpenSlot[];
}

/** The text is not in the format of CLUSTER NODES. */
export class NodesTextError extends Error {
  override readonly name = 'NodesTextError';
}

/** Parses a reply of CLUSTER NODES and ignores empty lines. Throws NodesTextError. */
export function parseNodes(text: string): NodeLine[] {
  const lines = text.split('\n').map((line) => line.trim());
  return lines.filter((line) => line !== '').map(parseNodeLine);
}

/** Throws NodesTextError. */
export function parseNodeLine(line: string): NodeLine {
  const [id, address, flags, masterId, pingSent, pongReceived, epoch, linkState, ...slotWords] =
    line.split(' ');
  if (
    id === undefined ||
    !/^[0-9a-f]{40}$/.test(id) ||
    address === undefined ||
    flags === undefined ||
    masterId === undefined ||
    (linkState !== 'connected' && linkState !== 'disconnected')
  ) {
    throw new NodesTextError(`not a line of CLUSTER NODES: ${line.slice(0, 120)}`);
  }
  return {
    id,
    ...parseNodeAddress(address),
    flags: flags === 'noflags' ? [] : flags.split(','),
    masterId: masterId === '-' ? undefined : masterId,
    pingSentMs: parseCount(pingSent, line),
    pongReceivedMs: parseCount(pongReceived, line),
    configEpoch: parseCount(epoch, line),
    linkState,
    ...parseSlotWords(slotWords, line),
  };
}

function parseCount(word: string | undefined, line: string): number {
  if (word === undefined || !/^\d+$/.test(word))
    throw new NodesTextError(`a number is missing in: ${line.slice(0, 120)}`);
  return Number(word);
}

/** Parses "ip:port@busport[,hostname[,key=value...]]". The ip may be empty or IPv6. Throws NodesTextError. */
function parseNodeAddress(
  word: string,
): Pick<
  NodeLine,
  'ip' | 'port' | 'busPort' | 'hostname' | 'shardId' | 'humanName' | 'clientPort' | 'clientTlsPort'
> {
  const [endpoint = '', hostname = '', ...others] = word.split(',');
  const match = /^(.*):(\d+)(?:@(\d+))?$/.exec(endpoint);
  if (match === null) throw new NodesTextError(`not an address of a node: ${word}`);
  const port = Number(match[2]);
  const field = (key: string) => others.find((text) => text.startsWith(key))?.slice(key.length);
  const [shardId, humanName] = [field('shard-id='), field('nodename=')];
  const [clientPort, clientTlsPort] = [field('client-tcp-port='), field('client-tls-port=')];
  return {
    ip: (match[1] ?? '').replace(/^\[(.*)\]$/, '$1'),
    port,
    busPort: match[3] === undefined ? port + 10000 : Number(match[3]),
    hostname,
    ...(shardId !== undefined && { shardId }),
    ...(humanName !== undefined && { humanName }),
    ...(clientPort !== undefined && { clientPort: parsePort(clientPort, word) }),
    ...(clientTlsPort !== undefined && { clientTlsPort: parsePort(clientTlsPort, word) }),
  };
}

function parsePort(text: string, address: string): number {
  if (!/^\d+$/.test(text) || Number(text) > 65535)
    throw new NodesTextError(`not a port: ${text} in: ${address}`);
  return Number(text);
}

function parseSlotWords(
  words: readonly string[],
  line: string,
): Pick<NodeLine, 'slots' | 'migrating' | 'importing'> {
  const slots: SlotRange[] = [];
  const migrating: OpenSlot[] = [];
  const importing: OpenSlot[] = [];
  for (const word of words) {
    const match = /^(?:(\d+)(?:-(\d+))?|\[(\d+)-([<>])-([0-9a-f]{40})\])$/.exec(word);
    if (match === null) throw new NodesTextError(`not a slot: ${word} in: ${line.slice(0, 60)}`);
    const first = Number(match[1] ?? match[3]);
    const last = Number(match[2] ?? first);
    if (!isSlot(first) || !isSlot(last) || last < first) throw new NodesTextError(`no such slots: ${word}`);
    if (match[5] === undefined) slots.push({ first, last });
    else (match[4] === '>' ? migrating : importing).push({ slot: first, nodeId: match[5] });
  }
  // After CLUSTER SHARDS, a Redis 7.4 that was upgraded from 6.2 can list its ranges twice.
  const isAscending = slots.every(({ first }, at) => first > (slots[at - 1]?.last ?? -1));
  return { slots: isAscending ? slots : SlotSet.fromRanges(slots).ranges(), migrating, importing };
}

/** The inverse of `parseNodeLine`, without a line break. */
export function formatNodeLine(line: NodeLine): string {
  const words = [
    line.id,
    `${line.ip}:${line.port}@${line.busPort}${describedBy(line)}`,
    line.flags.length === 0 ? 'noflags' : line.flags.join(','),
    line.masterId ?? '-',
    String(line.pingSentMs),
    String(line.pongReceivedMs),
    String(line.configEpoch),
    line.linkState,
    ...line.slots.map(formatRange),
    ...openSlotWords(line),
  ];
  return words.join(' ');
}

/** Older servers ignore what follows the hostname, which may be empty. */
function describedBy({ hostname, shardId, humanName, clientPort, clientTlsPort }: NodeLine): string {
  const fields = [
    ...(shardId ? [`shard-id=${shardId}`] : []),
    ...(humanName ? [`nodename=${humanName}`] : []),
    ...(clientPort ? [`client-tcp-port=${clientPort}`] : []),
    ...(clientTlsPort ? [`client-tls-port=${clientTlsPort}`] : []),
  ];
  if (fields.length > 0) return `,${[hostname, ...fields].join(',')}`;
  return hostname === '' ? '' : `,${hostname}`;
}

function openSlotWords({ migrating, importing }: NodeLine): string[] {
  const words = [
    ...migrating.map(({ slot, nodeId }) => ({ slot, word: `[${slot}->-${nodeId}]` })),
    ...importing.map(({ slot, nodeId }) => ({ slot, word: `[${slot}-<-${nodeId}]` })),
  ];
  return words.sort((a, b) => a.slot - b.slot).map(({ word }) => word);
}

export function ownLineOf(lines: readonly NodeLine[]): NodeLine | undefined {
  return lines.find(({ flags }) => flags.includes('myself'));
}

export function isMaster(line: NodeLine | undefined): line is NodeLine {
  return line?.flags.includes('master') === true && !line.flags.includes('handshake');
}

/** True if the lines assign all these slots to the node. */
export function ownsAll(lines: readonly NodeLine[], nodeId: string, slots: Iterable<number>): boolean {
  const owned = SlotSet.fromRanges(lines.find(({ id }) => id === nodeId)?.slots ?? []);
  return [...slots].every((slot) => owned.has(slot));
}
