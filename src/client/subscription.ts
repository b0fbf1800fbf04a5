/**
 * Receives the messages of one Pub/Sub channel over a connection of its own: on a connection for commands, a message
 * would be taken for the reply to the next command.
 */

import type { Socket } from 'node:net';
import { type Clock, within } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import { ConnectionLost, encodeCommands, ReplyError, refusalWithCause } from './command.ts';
import type { NodeClient } from './node-client.ts';
import { ReplyParser } from './reply-parser.ts';

export interface SubscriptionOptions {
  readonly clock: Clock;
  readonly channel: string;
  /** For connecting, and for the reply to SUBSCRIBE. */
  readonly timeoutMs: number;
  /** An invalidation has a list of keys, or null. */
  readonly onMessage: (message: Buffer | readonly Buffer[] | null) => void;
  /** Called once when the connection breaks, and not after `close`. */
  readonly onLost?: () => void;
}

export class Subscription {
  readonly #socket: Socket;
  readonly #options: SubscriptionOptions;
  readonly #pings: ((isAnswered: boolean) => void)[] = [];
  #closed = false;

  private constructor(socket: Socket, options: SubscriptionOptions) {
    this.#socket = socket;
    this.#options = options;
  }

  /** Uses up the connection of `client`. Resolves when the node has confirmed. Throws a TribError. */
  static open(client: NodeClient, options: SubscriptionOptions): Promise<Subscription> {
    return client.untilServed(() => Subscription.#subscribe(client, options), options.timeoutMs);
  }

  static async #subscribe(client: NodeClient, options: SubscriptionOptions): Promise<Subscription> {
    const { channel, clock, timeoutMs, onMessage } = options;
    const socket = (await client.connect(timeoutMs)).detach();
    const node = formatAddress(client.address);
    const subscribe = ['SUBSCRIBE', channel];
    return new Promise((resolve, reject) => {
      let subscription: Subscription | undefined;
      const timer = clock.after(timeoutMs, () =>
        fail(
          new TribError('timeout', say`${mention(node)} did not answer SUBSCRIBE within ${timeoutMs} ms.`, {
            node,
          }),
        ),
      );
      const fail = (error: TribError): void => {
        timer.cancel();
        socket.destroy();
        if (subscription === undefined) reject(error);
        else subscription.#lost();
      };
      const parser = new ReplyParser({
        address: client.address,
        onReply: (reply) => {
          if (reply instanceof ReplyError) return fail(refusalWithCause(client.address, subscribe, reply));
          const [first, , message] = Array.isArray(reply) ? reply : [];
          const kind = String(first);
          if (kind === 'message') onMessage(message as Parameters<typeof onMessage>[0]);
          if (kind === 'pong' && subscription !== undefined) subscription.#pings.shift()?.(true);
          if (kind !== 'subscribe' || subscription !== undefined) return;
          timer.cancel();
          subscription = new Subscription(socket, options);
          resolve(subscription);
        },
        onFailure: fail,
      });
      socket.on('data', (chunk: Buffer) => parser.feed(chunk, clock.monotonicMs()));
      socket.on('error', () => {});
      socket.on('close', () =>
        fail(new ConnectionLost(say`The connection to ${mention(node)} was lost.`, { node })),
      );
      socket.resume();
      socket.write(encodeCommands([subscribe]));
    });
  }

  /** True once all earlier messages have arrived. A node that does not answer in time counts as lost. */
  async ping(): Promise<boolean> {
    if (this.#closed) return false;
    const answer = new Promise<boolean>((resolve) => this.#pings.push(resolve));
    this.#socket.write(encodeCommands([['PING']]));
    const isAnswered = await within(this.#options.clock, this.#options.timeoutMs, answer);
    if (isAnswered === undefined) this.#lost();
    return isAnswered === true;
  }

  close(): void {
    this.#closed = true;
    this.#socket.destroy();
    for (const resolve of this.#pings.splice(0)) resolve(false);
  }

  #lost(): void {
    if (this.#closed) return;
    this.close();
    this.#options.onLost?.();
  }
}
