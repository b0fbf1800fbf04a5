/** Records the keyspace notifications of a server. */
import { Subscriber } from './subscriber.ts';

const LAST = 'end of notifications';

export class EventListener {
  readonly #subscriber: Subscriber;

  private constructor(subscriber: Subscriber) {
    this.#subscriber = subscriber;
  }

  /** Listens on all databases. Enable the classes with notify-keyspace-events. */
  static async open(port: number): Promise<EventListener> {
    const subscriber = await Subscriber.open(port);
    await subscriber.take(':2\r\n', 'HELLO 3', 'PSUBSCRIBE __key*__:*', 'SUBSCRIBE end');
    return new EventListener(subscriber);
  }

  /** Returns all notifications as "channel message". Empty if the server has closed the connection. */
  async end(): Promise<string[]> {
    const subscriber = this.#subscriber;
    subscriber.send(['PUBLISH', 'end', LAST]);
    const text = await subscriber.untilEnd(LAST);
    subscriber.close();
    return text === undefined ? [] : eventsIn(text);
  }
}

/** Extracts the pmessages. Their keys must not contain line breaks. */
function eventsIn(text: string): string[] {
  const found = text.matchAll(/\$8\r\npmessage\r\n\$\d+\r\n.*\r\n\$\d+\r\n(.*)\r\n\$\d+\r\n(.*)\r\n/g);
  return [...found].map(([, channel, message]) => `${channel} ${message}`);
}
