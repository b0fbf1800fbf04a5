/** The load counters of CLUSTER SLOT-STATS, compared with those of Valkey. */
import { describe, expect, it } from 'vitest';
import { RawConnection, type RawReply } from '../../../helpers/clients/raw-connection.ts';
import { usePair } from '../../../helpers/compat/compat.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { until, untilShown } from '../../../helpers/servers/servers.ts';

const directives = ['--cluster-enabled', 'yes', '--cluster-slot-stats-enabled', 'yes'];

type Load = Readonly<Record<string, number>>;

/** Returns the slots with any load, by number. */
async function loadsOf(connection: RawConnection): Promise<Record<number, Load>> {
  const reply = await connection.call('CLUSTER', 'SLOT-STATS', 'SLOTSRANGE', 0, 16383);
  const rows = (reply as [number, RawReply[]][]).map(([slot, fields]) => {
    const names = fields.filter((_, at) => at % 2 === 0).map(String);
    return [slot, Object.fromEntries(names.map((name, at) => [name, Number(fields[at * 2 + 1])]))] as const;
  });
  return Object.fromEntries(rows.filter(([, load]) => (load['network-bytes-in'] ?? 0) > 0));
}

/** The processor time differs from server to server. */
function network(loads: Record<number, Load>): unknown {
  return Object.entries(loads).map(([slot, { 'cpu-usec': _, ...rest }]) => [slot, rest]);
}

describeOn(['valkey-9'], (server) => {
  const pair = usePair({ server, directives });

  /** Runs the requests of a scenario on both servers and returns the load of each. */
  async function compare(scenario: (client: RawConnection, other: RawConnection) => Promise<void>) {
    const loads = [];
    for (const { port } of [pair().redis, pair().node]) {
      const [client, other] = [await RawConnection.open(port), await RawConnection.open(port)];
      await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
      await until(async () => !((await client.call('GET', 'x')) instanceof Error), 'the slots to be served');
      await client.call('FLUSHALL');
      await client.call('CONFIG', 'RESETSTAT');
      await scenario(client, other);
      loads.push(await loadsOf(client));
      client.close();
      other.close();
    }
    const [real = {}, own = {}] = loads;
    expect(network(own)).toEqual(network(real));
    return own;
  }

  describe('the load of a slot', () => {
    it('contains requests, replies and errors of its keys', async () => {
      const loads = await compare(async (client) => {
        await client.call('SET', 'key', 'value');
        await client.pipeline([
          ['GET', 'key'],
          ['GET', 'other'],
          ['LPUSH', 'key', 'a'],
          ['MGET', 'key', '{key}2'],
          ['SET', 'key', 'v', 'no-option'],
          ['GET', 'key', 'too many'],
          ['MGET', 'two', 'slots'],
          ['INFO'],
        ]);
      });
      expect(Object.values(loads).every((load) => (load['cpu-usec'] ?? 0) > 0)).toBe(true);
    });

    it('contains only replies that are sent', async () => {
      await compare(async (client, other) => {
        // Rejected when the connection closes, because no reply comes.
        other.pipeline([['CLIENT', 'REPLY', 'OFF']]).catch(() => {});
        other.pipeline([['SET', 'key', 'value']]).catch(() => {});
        await until(async () => (await client.call('DBSIZE')) === 1, 'the key to be written');
      });
    });

    it('contains a blocked request once it is served', async () => {
      await compare(async (client, other) => {
        const popped = other.call('BLPOP', 'list', 0);
        await untilShown(() => client.text('INFO', 'clients'), 'blocked_clients:1');
        expect(await loadsOf(client)).toEqual({});
        await client.call('LPUSH', 'list', 'a');
        await popped;
      });
    });

    it('contains messages to the subscribers of its channels', async () => {
      await compare(async (client, other) => {
        await other.call('SSUBSCRIBE', 'channel');
        await client.call('SPUBLISH', 'channel', 'hello');
      });
    });

    it('restarts at 0 with CONFIG RESETSTAT and a new owner', async () => {
      await compare(async (client) => {
        await client.call('SET', 'key', 'value');
        await client.call('CONFIG', 'RESETSTAT');
        await client.call('SET', 'other', 'value');
        const [slot = ''] = Object.keys(await loadsOf(client));
        await client.call('CLUSTER', 'DELSLOTS', slot);
        await client.call('CLUSTER', 'ADDSLOTS', slot);
      });
    });
  });
});
