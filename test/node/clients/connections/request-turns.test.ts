import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/core/clock.ts';
import { RequestTurns } from '../../../../src/node/clients/connections/request-turns.ts';
import { RawReplies } from '../../../helpers/compat/compat.ts';
import { type Standalone, startStandalone } from '../../../helpers/servers/standalone.ts';

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('the time for requests in a turn of the event loop', () => {
  it('postpones the rest, in order, once it is over', async () => {
    let nowMs = 0;
    const turns = new RequestTurns({ ...systemClock, monotonicMs: () => nowMs });
    const ran: number[] = [];
    const reader = (number: number) => ({
      runPostponed: () => {
        ran.push(number);
        nowMs += 3;
      },
    });
    expect(turns.postpone(reader(0))).toBe(false);
    expect(turns.postpone(reader(1))).toBe(false);
    nowMs += 5;
    for (const number of [2, 3, 4]) expect(turns.postpone(reader(number))).toBe(true);
    await nextTurn();
    expect(ran).toEqual([2, 3]);
    // Later requests wait behind the earlier ones.
    expect(turns.postpone(reader(5))).toBe(true);
    await nextTurn();
    expect(ran).toEqual([2, 3, 4, 5]);
    expect(turns.postpone(reader(6))).toBe(false);
  });
});

describe('a node with more requests than one turn can run', () => {
  let node: Standalone | undefined;
  afterEach(() => node?.stop());

  it('replies to all clients in their order', async () => {
    node = await startStandalone('bundled', ['--cluster-enabled', 'yes']);
    const clients = await Promise.all(Array.from({ length: 20 }, () => RawReplies.open(node?.port ?? 0)));
    const requests = Array.from({ length: 20_000 }, (_, index) => `ECHO ${index}`);
    const replies = await Promise.all(clients.map((client) => client.send(requests)));
    const expected = requests.map((_, index) => `$${String(index).length}\r\n${index}\r\n`);
    for (const own of replies) expect(own).toEqual(expected);
    for (const client of clients) client.close();
  });
});
