/** Queries the nodes of a watch in each round, and keeps their last replies. A slow node does not delay a round. */

import type { Command } from '../../../client/command.ts';
import { ifFailed } from '../../../client/command.ts';
import type { Peer } from '../../../client/peer.ts';
import type { ClientPool } from '../../../client/pool.ts';
import { delay, within } from '../../../core/clock.ts';
import { messageOf } from '../../../core/errors.ts';
import { type InfoFields, infoKeyCount, infoNumber, parseInfo } from '../../../protocol/text/info.ts';
import { hasTrait } from '../../../protocol/text/releases.ts';
import { versionFrom } from '../../../protocol/text/server-replies.ts';
import { replicationIn } from '../../../survey/ask-node.ts';
import { type DataSize, isPulse, type NoPulse, type Pulse, type Sample } from './sample.ts';

/** Longest wait for replies in one round. */
const longestRoundMs = 400;
const measureForMs = 250;
const sizeEveryMs = 4000;
const changingForMs = 15_000;

const pulseSections = ['stats', 'replication'];
const sizeSections = ['keyspace', 'memory'];

/** Reply timeout of a node. */
export const answerMs = 2000;

/** `view`: from the last survey. */
interface Asked extends Peer {
  readonly view: Parameters<typeof versionFrom>[0] | undefined;
}

export class Pulses {
  readonly #pool: ClientPool;
  readonly #pulses = new Map<string, Pulse | NoPulse>();
  readonly #sizes = new Map<string, DataSize>();
  /** Pending queries by purpose. */
  readonly #running = new Map<string, Promise<void>>();
  #changedMs = Number.NEGATIVE_INFINITY;
  #sizedMs = Number.NEGATIVE_INFINITY;

  constructor(pool: ClientPool) {
    this.#pool = pool;
  }

  /** True for a while after a node changed its role, or stopped or started answering. */
  get isChanging(): boolean {
    return this.#pool.clock.monotonicMs() - this.#changedMs < changingForMs;
  }

  get sample(): Pick<Sample, 'atMs' | 'unixMs' | 'pulses' | 'sizes'> {
    const { clock } = this.#pool;
    return {
      atMs: clock.monotonicMs(),
      unixMs: clock.nowMs(),
      pulses: new Map(this.#pulses),
      sizes: new Map(this.#sizes),
    };
  }

  /** Undefined if the node does not answer. */
  of(id: string): Pulse | undefined {
    const answer = this.#pulses.get(id);
    return isPulse(answer) ? answer : undefined;
  }

  /** `idOf`: the ID of a node in the topology of the watch. */
  async ask<Node extends Asked>(nodes: readonly Node[], idOf: (node: Node) => string): Promise<void> {
    const nowMs = this.#pool.clock.monotonicMs();
    const withSize = nowMs - this.#sizedMs >= sizeEveryMs;
    if (withSize) this.#sizedMs = nowMs;
    await this.briefly(
      nodes.map((node) => this.once(idOf(node), () => this.#ask(idOf(node), node, withSize))),
    );
  }

  /** Replaces the averages of the nodes that answer by their load in a moment in which trib sends nothing. */
  async measureLoad(nodes: readonly Asked[]): Promise<void> {
    const measure = async (node: Asked): Promise<void> => {
      const pulse = this.of(node.id);
      if (pulse === undefined) return;
      const opsPerSecond = await askLoad(this.#pool, node).catch(ifFailed(undefined));
      this.#pulses.set(node.id, { ...pulse, opsPerSecond });
    };
    await Promise.all(nodes.map(measure));
  }

  /** Starts a query, unless the last one of this name is still pending. */
  once(name: string, ask: () => Promise<void>): Promise<void> {
    const asking = this.#running.get(name) ?? ask().finally(() => this.#running.delete(name));
    this.#running.set(name, asking);
    return asking;
  }

  /** Waits for queries as long as a round may. */
  async briefly(queries: readonly Promise<void>[]): Promise<void> {
    await within(this.#pool.clock, longestRoundMs, Promise.all(queries));
  }

  async #ask(id: string, node: Asked, withSize: boolean): Promise<void> {
    const answer = await askInfo(this.#pool, node, withSize).catch(messageOf);
    const atMs = this.#pool.clock.monotonicMs();
    const pulse = typeof answer === 'string' ? { atMs, reason: answer } : pulseOf(answer, atMs);
    const before = this.#pulses.get(id);
    const isSame = isPulse(before) ? isPulse(pulse) && pulse.role === before.role : !isPulse(pulse);
    if (before !== undefined && !isSame) this.#changedMs = atMs;
    this.#pulses.set(id, pulse);
    if (withSize && typeof answer !== 'string') this.#sizes.set(id, sizeOf(answer));
  }
}

/** Requests only the necessary sections, which takes a server about half the time of a full INFO. */
async function askInfo(pool: ClientPool, node: Asked, withSize: boolean): Promise<InfoFields> {
  const sections = withSize ? [...pulseSections, ...sizeSections] : pulseSections;
  const questions: readonly Command[] =
    node.view !== undefined && hasTrait(versionFrom(node.view), 'info-sections')
      ? [['INFO', ...sections]]
      : sections.map((section) => ['INFO', section]);
  const texts = await pool.at(node).callAllOrFail(questions, { timeoutMs: answerMs });
  return parseInfo(texts.join('\n'));
}

async function askLoad(pool: ClientPool, node: Asked): Promise<number | undefined> {
  const ask = async () => pulseOf(await pool.at(node).info('stats'), pool.clock.monotonicMs());
  const first = await ask();
  await delay(pool.clock, measureForMs);
  const second = await ask();
  if (first.commands === undefined || second.commands === undefined) return undefined;
  // One of the commands is the first INFO.
  return (Math.max(0, second.commands - first.commands - 1) * 1000) / (second.atMs - first.atMs);
}

function pulseOf(info: InfoFields, atMs: number): Pulse {
  const { source, syncing, offset } = replicationIn(info);
  const isMaster = info.get('role') === 'master';
  const whileUnlinked = syncing ? 'syncing' : 'down';
  const link = info.get('master_link_status') === 'up' ? 'up' : whileUnlinked;
  return {
    atMs,
    role: isMaster ? 'master' : 'replica',
    master: source,
    link: isMaster ? undefined : link,
    offset,
    commands: infoNumber(info, 'total_commands_processed'),
    opsPerSecond: infoNumber(info, 'instantaneous_ops_per_sec'),
    // A server keeps the connection of a MIGRATE for 10 s.
    migrates: (infoNumber(info, 'migrate_cached_sockets') ?? 0) > 0,
  };
}

function sizeOf(info: InfoFields): DataSize {
  return {
    keys: infoKeyCount(info),
    memoryBytes: infoNumber(info, 'used_memory'),
    maxMemoryBytes: infoNumber(info, 'maxmemory'),
  };
}
