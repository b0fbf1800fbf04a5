/** A master that continues the replication history of another shard. */
import { expect, it } from 'vitest';
import type { ClientPool } from '../../src/client/pool.ts';
import { misledMasters } from '../../src/survey/misled-masters.ts';
import { type Member, threeAndThree, topologyOf, viewOf } from '../helpers/fakes/views.ts';

const votes = 'cluster_stats_messages_auth-ack_received:2';
const ran = (command: string): string => `cmdstat_cluster|${command}:calls=1,failed_calls=0`;

/** The `elected` masters have had the replication ID `formerId`, and answer with these lines. */
function findingsFor(
  formerId: string,
  lines: string[],
  members: readonly Member[] = threeAndThree,
  elected = [1],
) {
  const views = members.map(({ number }) => {
    const view = viewOf(number, members);
    const former = elected.includes(number) ? { id: formerId, offset: 15 } : undefined;
    return { ...view, replication: { ...view.replication, id: `of ${number}`, former } };
  });
  const pool = { at: () => ({ callAllOrFail: async () => [ran('info'), ...lines] }) };
  return misledMasters(pool as unknown as ClientPool, topologyOf(views));
}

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
