import { expect, it } from 'vitest';
import { TribError } from '../../src/core/errors.ts';
import { reshard } from '../../src/operations/reshard/run.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { type ClusterEngine, type ClusterMember, MixedCluster } from '../helpers/servers/mixed-cluster.ts';

/** Moves the first slot, which has a key, from the first master to the second. Returns the error. */
async function errorOfMove(
  engines: readonly ClusterEngine[],
  directives: (index: number) => readonly string[],
  fill: (source: ClusterMember) => Promise<void>,
): Promise<string> {
  await using cluster = await MixedCluster.start(engines, directives);
  const [source, target] = [cluster.member(0), cluster.member(1)];
  await cluster.shareSlots(0, 1, 2);
  for (const [index, member] of cluster.members.entries())
    await member.text('CLUSTER', 'SET-CONFIG-EPOCH', index + 1);
  for (const member of cluster.members.slice(1)) await source.meet(member);
  await cluster.untilAgreed();
  await fill(source);
  const ids = [await source.id(), await target.id()];
  const operation = reshard({
    seeds: [{ host: '127.0.0.1', port: source.port }],
    request: () => ({
      slots: 1,
      targetId: ids[1] ?? '',
      sourceIds: [ids[0] ?? ''],
      options: { ...defaultMoveOptions, engine: 'migrate' },
    }),
  });
  let message = 'none';
  try {
    for await (const _ of operation);
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
    message = `${error.code}: ${error.message}`;
  }
  const views = await Promise.all(cluster.members.map((member) => member.text('CLUSTER', 'NODES')));
  expect(views.filter((view) => /\[\d+-[<>]-/.test(view))).toEqual([]);
  return message.replaceAll(/127\.0\.0\.1:\d+/g, 'NODE');
}

// {06S} is in slot 0.
const setKey = async (source: ClusterMember): Promise<void> => {
  await source.text('SET', '{06S}key', 'value');
};

describeOn(['redis-8'], () => {
  it('No slot is opened towards a server that cannot read the keys', async () => {
    expect(await errorOfMove(['redis-8', 'redis-server', 'redis-server'], () => [], setKey)).toMatch(
      /^unsafe: NODE \(Redis 7\.\S+\) cannot read the keys of NODE \(Redis 8\.\S+\)\.$/,
    );
  });
});

describeOn(['valkey-9'], () => {
  it('No slot is opened towards a server that lacks one of the databases', async () => {
    const engines = Array(3).fill('valkey-9');
    const databases = (index: number): string[] => ['--cluster-databases', index === 0 ? '4' : '2'];
    const fill = async (source: ClusterMember): Promise<void> => {
      await source.text('SELECT', 3);
      await setKey(source);
    };
    expect(await errorOfMove(engines, databases, fill)).toBe(
      'unsafe: NODE has keys in database 3, which NODE does not have.',
    );
  });
});
