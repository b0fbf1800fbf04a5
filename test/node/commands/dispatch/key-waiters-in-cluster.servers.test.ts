/** Compares clients blocked on keys in a cluster with redis-server while slots and roles change. */

import { describe, expect, it, onTestFinished } from 'vitest';
import { keySlot } from '../../../../src/protocol/slots/key-slot.ts';
import { RawReplies } from '../../../helpers/compat/compat.ts';
import { needs } from '../../../helpers/servers/engines.ts';
import {
  type ClusterEngine,
  type ClusterMember,
  MixedCluster,
} from '../../../helpers/servers/mixed-cluster.ts';

const slot = keySlot('{a}');

/** The commands that wait on the first of two nodes, which has all slots, and the change that ends their wait. */
interface Play {
  readonly waiting: readonly string[];
  change(owner: ClusterMember, other: ClusterMember): Promise<unknown>;
}

const plays: Record<string, Play> = {
  'a slot that moves to another node': {
    waiting: ['BLPOP {a}k 0', 'BZPOPMIN {a}k {a}l 0', 'BLMOVE {a}k {a}t LEFT LEFT 0'],
    async change(owner, other) {
      await other.text('CLUSTER', 'SETSLOT', slot, 'IMPORTING', await owner.id());
      await owner.text('CLUSTER', 'SETSLOT', slot, 'MIGRATING', await other.id());
      for (const node of [other, owner])
        await node.text('CLUSTER', 'SETSLOT', slot, 'NODE', await other.id());
    },
  },
  'a slot that becomes unassigned': {
    waiting: ['BLPOP {a}k 0'],
    change: (owner) => owner.text('CLUSTER', 'DELSLOTS', slot),
  },
};

/** Returns what the waiting clients are told. */
async function run(engine: ClusterEngine, { waiting, change }: Play): Promise<string[]> {
  await using cluster = await MixedCluster.start([engine, engine]);
  await cluster.join(0);
  const [owner, other] = cluster.pick(0, 1);
  const told = waiting.map(async (command) => {
    const client = await RawReplies.open(owner.port);
    onTestFinished(() => client.close());
    return (await client.send([command])).join('').replace(String(other.port), '<port>');
  });
  await owner.untilInfo('blocked_clients', String(waiting.length));
  await change(owner, other);
  return await Promise.all(told);
}

describe('clients blocked in a cluster', needs('redis-server'), () => {
  it.each(Object.entries(plays))('%s', async (_name, play) => {
    expect(await run('bundled', play)).toEqual(await run('redis-server', play));
  });
});
