/**
 * Reports the keys that change on a server, except by the writes of one connection. Uses client-side caching in its
 * broadcasting mode, with a second connection for the messages. Source: Redis tracking.c.
 */

import { TribError } from '../core/errors.ts';
import { parseInfo } from '../protocol/text/info.ts';
import { serverHasBug } from '../protocol/text/server-bugs.ts';
import { brandedVersion } from '../protocol/text/server-replies.ts';
import { isTemporary, ReplyError } from './command.ts';
import type { NodeClient } from './node-client.ts';
import { Subscription, type SubscriptionOptions } from './subscription.ts';

/** Any subscriber gets invalidations, and the ACL of an administrator allows this channel. */
const channel = '__trib__:invalidations';
const clientId = ['CLIENT', 'ID'];

export interface InvalidationOptions extends Pick<SubscriptionOptions, 'clock' | 'timeoutMs'> {
  /** In latin1; none for all keys. */
  readonly prefixes: readonly string[];
  /** Keys are in latin1, and of any database. */
  readonly onChange: (keys: readonly string[]) => void;
  /** Any key may have changed: a database was flushed, or the connection has broken. */
  readonly onGap: () => void;
}

export class Invalidations {
  readonly #writer: NodeClient;
  readonly #writerId: number;
  readonly #subscription: Subscription;

  private constructor(writer: NodeClient, writerId: number, subscription: Subscription) {
    this.#writer = writer;
    this.#writerId = writerId;
    this.#subscription = subscription;
  }

  /** Uses up `listener`. Returns the reason if the server refuses, or must not be asked. Throws a TribError. */
  static async open(
    writer: NodeClient,
    listener: NodeClient,
    { clock, timeoutMs, prefixes, onChange, onGap }: InvalidationOptions,
  ): Promise<Invalidations | ReplyError> {
    const connection = await listener.connect(timeoutMs);
    const [listenerId, server] = await listener.sendOn(connection, [clientId, ['INFO', 'server']], timeoutMs);
    if (listenerId instanceof ReplyError) return listenerId;
    const info = parseInfo(String(server));
    if (serverHasBug(info, 'crashes-with-tracking'))
      return new ReplyError(`it runs ${brandedVersion(info)}, which CLIENT TRACKING would crash`);
    const subscription = await Subscription.open(listener, {
      ...{ clock, timeoutMs, channel, onLost: onGap },
      onMessage: (message) =>
        Array.isArray(message) ? onChange(message.map((key) => key.latin1Slice())) : onGap(),
    }).catch((error: unknown) => {
      if (error instanceof TribError && !isTemporary(error))
        return error.cause instanceof ReplyError ? error.cause : new ReplyError(error.message);
      throw error;
    });
    if (subscription instanceof ReplyError) return subscription;
    const on = ['CLIENT', 'TRACKING', 'ON', 'REDIRECT', Number(listenerId), 'BCAST', 'NOLOOP'];
    const limits = prefixes.flatMap((prefix) => ['PREFIX', Buffer.from(prefix, 'latin1')]);
    try {
      const replies = await writer.pipeline([clientId, ['CLIENT', 'TRACKING', 'OFF'], [...on, ...limits]]);
      const refusal = replies.find((reply) => reply instanceof ReplyError);
      if (refusal === undefined) return new Invalidations(writer, Number(replies[0]), subscription);
      subscription.close();
      return refusal;
    } catch (error) {
      subscription.close();
      throw error;
    }
  }

  /** True once all changes before the call are reported; false if a connection has broken. Throws a TribError. */
  async catchUp(): Promise<boolean> {
    // A server sends invalidations after the replies of a turn, so PING must come in a later turn than this.
    const [id] = await this.#writer.pipeline([clientId]);
    return id === this.#writerId && this.#subscription.ping();
  }

  close(): void {
    this.#subscription.close();
  }
}
