import { describe, expect, it } from 'vitest';
import type { Client } from '../../../../src/node/clients/client.ts';
import { PubSub, type SubscriptionKind } from '../../../../src/node/clients/pubsub/pubsub.ts';
import { keySlot } from '../../../../src/protocol/slots/key-slot.ts';
import { globMatches } from '../../../../src/protocol/text/glob.ts';
import { fc, forAll } from '../../../helpers/data/for-all.ts';

/** A client that counts received messages. */
class Listener {
  readonly resp = 2;
  kind: Client['kind'] = 'normal';
  subscriptions: Client['subscriptions'];
  received = 0;
  #closed: () => void = () => {};

  push(): void {
    this.received++;
  }
  write(): void {
    this.received++;
  }
  onClose(fn: () => void): void {
    this.#closed = fn;
  }
  close(): void {
    this.#closed();
  }
  get session(): Client {
    return this as unknown as Client;
  }
}

const kinds: readonly SubscriptionKind[] = ['channel', 'pattern', 'shard'];
const name = fc.constantFrom('a', 'b', 'ab', 'a*', '*', '?', '');
const step = fc.record({
  act: fc.constantFrom('subscribe', 'subscribe', 'unsubscribe', 'all', 'publish', 'close', 'release'),
  client: fc.nat({ max: 2 }),
  kind: fc.constantFrom(...kinds),
  name,
});

describe('PubSub', () => {
  it('matches a simple model after any sequence of steps', async () => {
    await forAll([fc.array(step, { maxLength: 60 })], { numRuns: 300 }, (steps) => {
      const pubsub = new PubSub(true);
      const clients = [new Listener(), new Listener(), new Listener()];
      let model: { client: number; kind: SubscriptionKind; name: string }[] = [];
      for (const { act, client, kind, name } of steps) {
        const listener = clients[client] as Listener;
        const isSame = (each: (typeof model)[number]): boolean =>
          each.client === client && each.kind === kind && each.name === name;
        if (act === 'subscribe') {
          pubsub.subscribe(listener.session, kind, name);
          if (!model.some(isSame)) model.push({ client, kind, name });
        } else if (act === 'unsubscribe') {
          pubsub.unsubscribe(listener.session, kind, name);
          model = model.filter((each) => !isSame(each));
        } else if (act === 'all') {
          pubsub.unsubscribeAll(listener.session, kind);
          model = model.filter((each) => each.client !== client || each.kind !== kind);
        } else if (act === 'close') {
          listener.close();
          model = model.filter((each) => each.client !== client);
        } else if (act === 'release') {
          pubsub.releaseSlot(keySlot(name));
          model = model.filter((each) => each.kind !== 'shard' || each.name !== name);
        } else {
          const sharded = kind === 'shard';
          const before = clients.map(({ received }) => received);
          const expected = model.filter((each) =>
            each.kind === 'pattern'
              ? !sharded && globMatches(each.name, name)
              : each.name === name && (each.kind === 'shard') === sharded,
          );
          expect(pubsub.publish(name, 'text', sharded)).toBe(expected.length);
          for (const [index, { received }] of clients.entries())
            expect(received - (before[index] ?? 0)).toBe(
              expected.filter((each) => each.client === index).length,
            );
        }
        for (const each of kinds) {
          const names = new Set(model.filter(({ kind }) => kind === each).map(({ name }) => name));
          expect(new Set(pubsub.names(each))).toEqual(names);
          expect(pubsub.count(each)).toBe(names.size);
          for (const known of names)
            expect(pubsub.subscriberCount(each, known)).toBe(
              model.filter(({ kind, name }) => kind === each && name === known).length,
            );
        }
        for (const [index, { kind }] of clients.entries())
          expect(kind).toBe(model.some((each) => each.client === index) ? 'pubsub' : 'normal');
      }
    });
  });
});
