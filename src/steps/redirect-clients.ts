/**
 * Lets a node that is about to leave redirect the applications that still take it for a master. After its reset it answers
 * CLUSTERDOWN, on which some client libraries never ask for the present owner of a slot.
 */

import { ifFailed } from '../client/command.ts';
import { type StepContext, stillWaiting } from '../context/context.ts';
import { note, warning } from '../context/events.ts';
import { claimOf } from '../context/jobs/named-connections.ts';
import { counted } from '../core/counted.ts';
import { Interrupted } from '../core/errors.ts';
import { poll } from '../core/poll.ts';
import { defaultRedirectTimeMs, type NodeRef, nameOfRef } from '../plan/plan.ts';
import { type ListedClient, parseClients } from '../protocol/text/client-list.ts';
import { namesKeys } from '../throttle/client-load.ts';

const pauseMs = 250;
const questions = [
  ['CLIENT', 'ID'],
  ['CLIENT', 'LIST'],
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

/** Waits until each of its clients has had a redirection or is gone, within the redirect time. Throws Interrupted. */
export async function redirectClients(node: NodeRef, context: StepContext): Promise<void> {
  const { pool, clock, signal, moveOptions, emit } = context;
  const name = nameOfRef(node);
  const timeoutMs = moveOptions.redirectTimeMs ?? defaultRedirectTimeMs;
  let unaware: ListedClient[] | undefined;
  let hasSubscribers = false;
  const beginMs = clock.monotonicMs();
  const look = async (): Promise<number> => {
    const elapsedMs = clock.monotonicMs() - beginMs;
    const [ownId, list, channels, patterns] = await pool
      .at(node)
      .pipeline(questions, answering)
      .catch(ifFailed([]));
    hasSubscribers =
      Number(patterns) > 0 ||
      (Array.isArray(channels) && channels.some((one) => !String(one).startsWith('__trib__:')));
    const earlier = unaware && new Set(unaware.map(({ id }) => id));
    unaware = parseClients(String(list)).filter(
      (client) =>
        (earlier?.has(client.id) ?? (client.id !== String(ownId) && isOfApplication(client))) &&
        !wasRedirected(client, elapsedMs),
    );
    return unaware.length;
  };
  const left = await poll(look, {
    ...{ clock, signal, pauseMs, timeoutMs },
    until: (count) => count === 0,
    onWait: (count, attempt) => {
      if (attempt.count === 1)
        emit(
          note(
            `${name} redirects its clients for up to ${timeoutMs / 1000} s (--redirect-time) before it leaves.`,
          ),
        );
      stillWaiting(context, `${name} redirects its clients`, count);
    },
  });
  if (left > 0 && signal.aborted) throw new Interrupted();
  if (hasSubscribers)
    emit(
      warning(
        `${name} has subscribers, which no node redirects. Those that connect to it again, as node-redis does, get no more messages: restart them.`,
      ),
    );
  if (left === 0) return;
  emit(
    note(
      `${name} still has ${counted(left, 'client')}. Stop that server as soon as it has left: a client that has had no redirection can get errors while it runs.`,
    ),
  );
}

function isOfApplication(client: ListedClient): boolean {
  const [command = ''] = client.command.toLowerCase().split('|');
  const isOwn = claimOf(client) !== undefined || client.name.startsWith('trib');
  return !isOwn && !client.isServer && (ofLibraries.includes(command) || namesKeys(command));
}

/** The idle time is in whole seconds. A replica serves the reads of a client that has sent READONLY. */
function wasRedirected({ command, idleSeconds, isReadOnly }: ListedClient, elapsedMs: number): boolean {
  const [name = ''] = command.toLowerCase().split('|');
  return (idleSeconds + 1) * 1000 <= elapsedMs && name !== 'null' && namesKeys(name) && !isReadOnly;
}
