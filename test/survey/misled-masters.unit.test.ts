/** A master that continues the replication history of another shard. */
import { expect, it } from 'vitest';
import type { ClientPool } from '../../src/client/pool.ts';
import { type ShownFinding, shownFinding } from '../../src/events/shown-events.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';
import { misledMasters } from '../../src/survey/misled-masters.ts';
import { type Member, threeAndThree, topologyOf, viewOf } from '../helpers/fakes/views.ts';

const votes = 'cluster_stats_messages_auth-ack_received:2';
const ran = (command: string): string => `cmdstat_cluster|${command}:calls=1,failed_calls=0`;

/** The `elected` masters have had the replication ID `formerId`. */
function clusterWith(formerId: string, members: readonly Member[], elected: readonly number[]) {
  const views = members.map(({ number }) => {
    const view = viewOf(number, members);
    const former = elected.includes(number) ? { id: formerId, offset: 15 } : undefined;
    return { ...view, replication: { ...view.replication, id: `of ${number}`, former } };
  });
  return topologyOf(views);
}

const poolWith = (lines: string[], ofOther = '') =>
  ({
    at: () => ({ callAllOrFail: async () => [ran('info'), ...lines], info: async () => parseInfo(ofOther) }),
  }) as unknown as ClientPool;

const findingsFor = async (formerId: string, lines: string[], members = threeAndThree, elected = [1]) =>
  (await misledMasters(poolWith(lines), clusterWith(formerId, members, elected))).map(shownFinding);

it('is an error after an election', async () => {
  expect(await findingsFor('of 2', [votes])).toMatchObject([
    { kind: 'foreign-data', severity: 'error', cure: expect.stringContaining('--range 0-5460') },
  ]);
});

it('is no finding after a failover, a CLUSTER RESET or a split of the shard', async () => {
  const withoutReplica = threeAndThree.filter(({ number }) => number !== 5);
  expect(await findingsFor('of 4', [votes])).toEqual([]);
  expect(await findingsFor('of 2', [])).toEqual([]);
  expect(await findingsFor('of 2', [votes, ran('reset')])).toEqual([]);
  expect(await findingsFor('of 2', [votes], withoutReplica)).toEqual([]);
});

it('accuses neither of two masters that continue the same history', async () => {
  expect(await findingsFor('of 9', [votes], threeAndThree, [1, 2])).toMatchObject([
    { message: expect.stringContaining('One of them lacks'), slots: [] },
  ]);
});

it('is no finding if the other master has left the shard by CLUSTER RESET', async () => {
  const cluster = clusterWith('of 9', threeAndThree, [1, 2]);
  expect(await misledMasters(poolWith([votes], ran('reset')), cluster)).toEqual([]);
});

it('is an error if that history is of a blank server', async () => {
  const cluster = clusterWith('blank', threeAndThree, [1]);
  const view = viewOf(9, [{ number: 9 }]);
  const outsiders = topologyOf([{ ...view, replication: { ...view.replication, id: 'blank' } }]).nodes;
  expect((await misledMasters(poolWith([votes]), { ...cluster, outsiders })).map(shownFinding)).toMatchObject(
    [{ cure: expect.stringContaining('trib add-node 127.0.0.1:7009') }],
  );
});

const commandsOf = ([found]: readonly ShownFinding[]) => found?.remedies?.map(({ command }) => command);

it('is ended by a failover to a replica of that master', async () => {
  expect(commandsOf(await findingsFor('of 2', [votes]))).toEqual([
    'trib restore FILE 127.0.0.1:7001 --range 0-5460',
    'trib failover 127.0.0.1:7001 127.0.0.1:7004',
  ]);
});

it('is advised a new replica before the failover if the master has none', async () => {
  const members = threeAndThree.filter(({ number }) => number !== 4);
  const findings = await findingsFor('of 2', [votes], members);
  expect(commandsOf(findings)?.slice(1)).toEqual([
    'trib add-node NEW_HOST:PORT 127.0.0.1:7001 --replica --master-id 127.0.0.1:7001',
    'trib failover 127.0.0.1:7001 NEW_HOST:PORT',
  ]);
  // A command with a placeholder cannot be run as it is.
  expect(findings[0]?.remedies?.map(({ action }) => action)).not.toContain('run');
});

it('is ended by one failover if two masters continue the same history', async () => {
  expect(commandsOf(await findingsFor('of 9', [votes], threeAndThree, [1, 2]))?.slice(2)).toEqual([
    'trib failover 127.0.0.1:7001 127.0.0.1:7004',
  ]);
});
