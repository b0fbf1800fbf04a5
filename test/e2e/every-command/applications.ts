/** The clients of an application on one master: a blocked consumer, a subscriber and a client that tracks keys. */
import { expect } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { Subscriber } from '../../helpers/clients/subscriber.ts';
import { run } from '../../helpers/data/expiring-hashes.ts';
import { until } from '../../helpers/servers/servers.ts';

export const queueOf = (tag: string): string => `{${tag}}jobs`;

export class Application {
  readonly port: number;
  /** What the consumer has taken from the queue. */
  readonly jobs: string[] = [];
  /** Lets the consumer block again after CLUSTERDOWN. */
  outlastsClusterDown = false;
  readonly #tag: string;
  readonly #writer: RawConnection;
  readonly #subscriber: Subscriber;
  readonly #tracker: Subscriber;
  #consumer: RawConnection | undefined;
  #failure: Promise<unknown> | undefined;
  #probes = 0;

  private constructor(port: number, tag: string, clients: readonly [RawConnection, Subscriber, Subscriber]) {
    this.port = port;
    this.#tag = tag;
    [this.#writer, this.#subscriber, this.#tracker] = clients;
  }

  /** `tag` is the hash tag of its own keys. It also reads the keys in `cached`, so that the server tracks them. */
  static async connect(port: number, tag: string, cached: readonly string[]): Promise<Application> {
    const clients = await Promise.all([
      RawConnection.open(port),
      Subscriber.open(port),
      Subscriber.open(port),
    ]);
    const [, subscriber, tracker] = clients;
    await subscriber.take('__key*', ['SUBSCRIBE', `news:${tag}`], ['PSUBSCRIBE', '__key*']);
    await tracker.take('+OK', 'HELLO 3', 'CLIENT TRACKING ON');
    await tracker.take('+PONG', ...cached.map((key) => ['TYPE', key]), 'PING');
    return new Application(port, tag, clients);
  }

  /** Returns when the consumer is blocked. */
  async startConsumer(): Promise<void> {
    if (this.#consumer !== undefined) return;
    this.#consumer = await RawConnection.open(this.port);
    await this.#consumer.text('CLIENT', 'SETNAME', `consumer:${this.#tag}`);
    this.#failure = this.#consume(this.#consumer);
    await this.#untilConsumerWaits();
  }

  async stopConsumer(): Promise<void> {
    this.#consumer?.close();
    this.#consumer = undefined;
    await until(async () => (await this.#consumerFlags()) === undefined, 'the consumer to leave');
  }

  /** Ends at the first error, which `expectServed` then reports. */
  async #consume(consumer: RawConnection): Promise<unknown> {
    for (;;) {
      const reply = await consumer.call('BLPOP', queueOf(this.#tag), 0).catch((error: Error) => error);
      if (this.outlastsClusterDown && String(reply).includes('CLUSTERDOWN')) continue;
      if (!Array.isArray(reply)) return reply;
      this.jobs.push(String(reply[1]));
    }
  }

  async #consumerFlags(): Promise<string | undefined> {
    const clients = await this.#writer.text('CLIENT', 'LIST');
    return new RegExp(` name=consumer:${this.#tag} .* flags=(\\S+)`).exec(clients)?.[1];
  }

  #untilConsumerWaits(): Promise<void> {
    return until(async () => (await this.#consumerFlags())?.includes('b') === true, 'the consumer to block');
  }

  /** Expects that each client still has its connection, and gets its job, message or invalidation. Leaves no key. */
  async expectServed(): Promise<void> {
    const probe = `probe:${++this.#probes}.`;
    const key = `{${this.#tag}}${probe}`;
    await this.#tracker.take('+PONG', ['GET', key], 'PING');
    await run(this.#writer, [
      ['SET', key, 'value'],
      ['DEL', key],
      ['PUBLISH', `news:${this.#tag}`, `message ${probe}`],
    ]);
    expect(await this.#tracker.take(key)).toContain('invalidate');
    await this.#subscriber.take(`message ${probe}`);
    if (this.#consumer === undefined) return;
    await this.#writer.text('RPUSH', queueOf(this.#tag), probe);
    const served = until(() => this.jobs.includes(probe), `the consumer on ${this.port} to get a job`);
    expect(await Promise.race([served, this.#failure])).toBeUndefined();
    await this.#untilConsumerWaits();
  }

  close(): void {
    for (const client of [this.#writer, this.#subscriber, this.#tracker, this.#consumer]) client?.close();
  }
}
