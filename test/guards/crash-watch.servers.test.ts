/** Masters that die while they serve trib. */
import { describe, expect, it } from 'vitest';
import { ifFailed } from '../../src/client/command.ts';
import { systemClock } from '../../src/core/clock.ts';
import { deleteKeys, reshard, type TribEvent } from '../../src/index.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import type { TestCluster, TestNode } from '../../src/testing/index.ts';
import { Pace } from '../../src/throttle/pace.ts';
import { runToEnd } from '../engine/scene.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { byDefault, describeOn, type TestEngine } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { callEach, numbered } from '../operations/keys/data.ts';
import { simulated } from '../sim/world/vitest.ts';
import { clusterOn, handOver, infoOf } from '../sync/scene.ts';

const keys = numbered(`{${slotTags()[0]}}`, 3000);
const keysPerSecond = 100;

interface Job {
  /** The command that the master of the keys gets, as in INFO commandstats. */
  readonly command: string;
  readonly start: (cluster: TestCluster, pace: Pace) => AsyncIterable<TribEvent>;
}

const deletion: Job = {
  command: 'unlink',
  start: ({ addresses }, pace) => deleteKeys({ seeds: addresses, match: '{*', keysPerSecond, pace }),
};
const move: Job = {
  command: 'migrate',
  start: ({ addresses, masters }, pace) => {
    const options = { ...defaultMoveOptions, keysPerSecond };
    const request = () => ({ ranges: [{ first: 0, last: 0 }], targetId: masters[1]?.id ?? '', options });
    return reshard({ seeds: addresses, request, pace });
  },
};

const hasServed = async (node: TestNode, { command }: Job) =>
  (await infoOf(node, `cmdstat_${command}`)) !== '';

/** Lets `end` happen to the master of the keys as soon as it serves the job, twice. */
async function endTwoMasters(
  engine: TestEngine,
  job: Job,
  replicas: number,
  end: (master: TestNode, cluster: TestCluster) => Promise<unknown>,
) {
  const config = {
    'cluster-node-timeout': '1000',
    'cluster-replica-validity-factor': '0',
    appendonly: engine === 'bundled' ? 'no' : 'yes',
  };
  await using cluster = await clusterOn(engine, { masters: 3, replicas, config });
  await callEach(cluster, keys, (key) => ['SET', key, 'x']);
  const first = cluster.masterOf(keys[0] ?? '');
  const shard = [first, ...cluster.replicasOf(first)];
  const pace = new Pace(undefined, systemClock);
  const running = runToEnd(job.start(cluster, pace));
  const ended: TestNode[] = [];
  const findServing = async () => {
    for (const node of replicas === 0 ? shard : shard.filter((each) => !ended.includes(each))) {
      if ((await hasServed(node, job)) && (await infoOf(node, 'role')) === 'master') {
        // A replica counts the deletions of its master too.
        const before = await infoOf(node, `cmdstat_${job.command}`);
        await until(async () => (await infoOf(node, `cmdstat_${job.command}`)) !== before, 'the next batch');
        return ended.push(node) > 0;
      }
    }
    return false;
  };
  while (ended.length < 2) {
    // The first request to a node that has restarted can meet its old connection.
    await until(() => findServing().catch(ifFailed(false)), 'a master that serves trib', 30_000);
    await end(ended.at(-1) as TestNode, cluster);
  }
  pace.change({ keysPerSecond: 5000 });
  const { error } = await running;
  const survivor = shard.find((node) => !ended.includes(node));
  return { error, ended, keysLeft: await survivor?.call('DBSIZE') };
}

describeOn(byDefault('bundled'), (engine) => {
  if (engine === 'bundled') simulated();

  describe('After two masters of a shard have ended', () => {
    it.each([deletion, move])('a third gets no $command', async (job) => {
      const { error, ended, keysLeft } = await endTwoMasters(engine, job, 2, (master) => master.kill());
      const [first, second] = ended.map(({ address }) => address);
      expect(error).toMatchObject({
        code: 'failed',
        message: `The master ${first} went down while it served trib, and then its successor ${second} did too.`,
        hint: expect.stringContaining('its commands may be the cause'),
      });
      expect(keysLeft).toBeGreaterThan(keys.length / 2);
    });

    it('a master that is restarted each time is left alone', async () => {
      const { error } = await endTwoMasters(engine, deletion, 0, async (master) => {
        await master.kill();
        await master.restart();
      });
      expect(error?.message).toMatch(/went down while it served trib, and again after its restart\.$/);
    });

    it('trib goes on if they have only handed over', async () => {
      const { error } = await endTwoMasters(engine, deletion, 2, async (master, cluster) => {
        await cluster.refresh();
        await handOver(cluster, master);
      });
      expect(error).toBeUndefined();
    });
  });
});
