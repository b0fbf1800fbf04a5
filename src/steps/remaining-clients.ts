/** Watches whether applications still use a node that has no slots and is about to leave. Only reads. */

import { ifFailed, ReplyError } from '../client/command.ts';
import type { Context } from '../context/context.ts';
import { lockOf } from '../jobs/named-connections.ts';
import type { NodeRef } from '../plan/plan.ts';
import { type ListedClient, parseClients } from '../protocol/text/client-list.ts';
import { parseInfo } from '../protocol/text/info.ts';
import { namesKeys } from '../throttle/client-load.ts';

/** A node has stopped redirecting after this time without a MOVED. One MOVED proves nothing: Lettuce limits how often it reloads its slots. */
const quietMs = 2000;
const questions = [
  ['CLIENT', 'ID'],
  ['CLIENT', 'LIST'],
  ['INFO', 'errorstats'],
  ['PUBSUB', 'CHANNELS'],
  ['PUBSUB', 'NUMPAT'],
];
const answering = { timeoutMs: 1000 };
/** The last command of a client library that has connected, or has sent a command that no node redirects. */
const ofLibraries: readonly string[] = [
  'null',
  'auth',
  'hello',
  'client',
  'select',
  'ping',
  'exec',
  'publish',
];

export class RemainingClients {
  readonly node: NodeRef;
  hasSubscribers = false;
  readonly #context: Context;
  readonly #beginMs: number;
  /** IDs of the clients of the first look that have had no redirection since. */
  #unaware: ReadonlySet<string> | undefined;
  #redirections: number | undefined;
  #redirectedMs = Number.NEGATIVE_INFINITY;
  #answeredMs = Number.NEGATIVE_INFINITY;
  #isSilent = false;
  #needsSecondLook = false;

  constructor(node: NodeRef, context: Context) {
    this.node = node;
    this.#context = context;
    this.#beginMs = context.clock.monotonicMs();
  }

  get unawareCount(): number {
    return this.#isSilent ? 0 : (this.#unaware?.size ?? 0);
  }

  get isRedirecting(): boolean {
    return !this.#isSilent && this.#answeredMs - this.#redirectedMs < quietMs;
  }

  get isInUse(): boolean {
    return this.unawareCount > 0 || this.isRedirecting;
  }

  get mayLeave(): boolean {
    return this.#isSilent || !(this.isInUse || this.#needsSecondLook);
  }

  async look(): Promise<void> {
    if (this.#isSilent) return;
    const { pool, clock } = this.#context;
    const elapsedMs = clock.monotonicMs() - this.#beginMs;
    const replies = await pool.at(this.node).pipeline(questions, answering).catch(ifFailed(undefined));
    if (replies === undefined) {
      // One late reply of a busy node does not end the wait.
      this.#isSilent = clock.monotonicMs() - this.#answeredMs >= quietMs;
      return;
    }
    this.#answeredMs = clock.monotonicMs();
    const [ownId, list, errors, channels, patterns] = replies;
    this.hasSubscribers =
      Number(patterns) > 0 ||
      (Array.isArray(channels) && channels.some((one) => !String(one).startsWith('__trib__:')));
    const clients = parseClients(String(list)).filter(({ id }) => id !== String(ownId));
    this.#noteRedirections(String(errors), clients);
    const earlier = this.#unaware;
    // Without the list, only a count that grows shows clients.
    this.#needsSecondLook =
      earlier === undefined && list instanceof ReplyError && Boolean(this.#redirections);
    const unaware = clients.filter(
      (client) => (earlier?.has(client.id) ?? isOfApplication(client)) && !wasRedirected(client, elapsedMs),
    );
    this.#unaware = new Set(unaware.map(({ id }) => id));
  }

  #noteRedirections(errors: string, clients: readonly ListedClient[]): void {
    // Redis 6.0 lacks this section of INFO.
    const count = errors === '' ? undefined : redirectionsIn(errors);
    const hasRedirected =
      count === undefined
        ? clients.some((client) => isOfApplication(client) && wasRedirected(client, 1000))
        : count > (this.#redirections ?? count);
    if (hasRedirected) this.#redirectedMs = this.#answeredMs;
    this.#redirections = count;
  }
}

function redirectionsIn(errors: string): number {
  return Number(parseInfo(errors).get('errorstat_MOVED')?.match(/\d+/)?.[0] ?? 0);
}

function isOfApplication(client: ListedClient): boolean {
  const [command = ''] = client.command.toLowerCase().split('|');
  const isOwn = lockOf(client) !== undefined || client.name.startsWith('trib');
  return !isOwn && !client.isServer && (ofLibraries.includes(command) || namesKeys(command));
}

/** The idle time is in whole seconds. A replica serves the reads of a client that has sent READONLY. */
function wasRedirected({ command, idleSeconds, isReadOnly }: ListedClient, withinMs: number): boolean {
  const [name = ''] = command.toLowerCase().split('|');
  return (idleSeconds + 1) * 1000 <= withinMs && name !== 'null' && namesKeys(name) && !isReadOnly;
}
