import { afterEach, expect, it } from 'vitest';
import type { Layout } from '../../src/cluster/layout.ts';
import type { OperationOptions } from '../../src/context/options.ts';
import { drain } from '../../src/operations/drain/run.ts';
import { rebalance } from '../../src/operations/rebalance/run.ts';
import { replaceNode } from '../../src/operations/replace-node/run.ts';
import { applyLayout } from '../../src/operations/topology/run.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import type { NodeLine } from '../../src/protocol/text/nodes.ts';
import { anyPort, during, linesAt, type Scene, startScene } from '../helpers/faults/plans-under-failover.ts';
import { byDefault, describeOn } from '../helpers/servers/engines.ts';

// Each operation has several steps. The master that gives slots is killed during the first one, and a master that
// receives slots later.
const moveOptions = { ...defaultMoveOptions, engine: 'migrate' } as const;
const done = { type: 'finished', outcome: 'done', ok: true };
const nothingLost = { lostWrites: [], lost: 0, wrong: 0 };

let scene: Scene | undefined;
afterEach(async () => {
  await scene?.live.stop();
  scene = undefined;
});

interface Cast {
  readonly scene: Scene;
  readonly giver: NodeLine;
  readonly takers: readonly [NodeLine, NodeLine];
  readonly seeds: OperationOptions & { readonly seeds: readonly { host: string; port: number }[] };
}

async function prepare(engine: Parameters<typeof startScene>[0], spares = 0): Promise<Cast> {
  scene = await startScene(engine, spares);
  const [giver, one, other] = scene.masters as [NodeLine, NodeLine, NodeLine];
  const seeds = scene.live.ports.slice(0, 6).map((port) => ({ host: '127.0.0.1', port }));
  return { scene, giver, takers: [one, other], seeds: { seeds } };
}

/** The ports of masters with slots, and the number of slots. */
async function holdersIn({ live }: Scene): Promise<Map<number, number>> {
  const lines = await linesAt(await anyPort(live));
  return new Map(
    lines
      .filter(({ slots }) => slots.length > 0)
      .map(({ port, slots }) => [port, slots.reduce((sum, { first, last }) => sum + last - first + 1, 0)]),
  );
}

// The operations share the step that moves slots, so the engines take turns. Valkey's replicas copy open slots.
describeOn(byDefault('redis-server', 'valkey-9'), (engine) => {
  it('A drain continues with the replicas of its source and of a target', async () => {
    const { scene, giver, takers, seeds } = await prepare(engine);
    const request = (): Parameters<typeof drain>[0]['request'] => () => ({
      nodeId: giver.id,
      options: moveOptions,
    });
    const events = await during(drain({ ...seeds, request: request() }), [
      { when: 1000, act: () => scene.kill(giver) },
      { when: 3500, act: () => scene.kill(takers[1]) },
    ]);
    expect(events.at(-1)).toMatchObject(done);
    expect(await scene.finish()).toEqual(nothingLost);
    const holders = await holdersIn(scene);
    expect([...holders.values()]).toEqual([8192, 8192]);
    expect(holders.has(takers[0].port)).toBe(true);
  });
});

describeOn(byDefault('bundled'), (engine) => {
  it('A rebalance continues with the replicas of its source and of a target', async () => {
    const { scene, giver, takers, seeds } = await prepare(engine);
    const request = {
      by: 'slots' as const,
      weights: new Map([[giver.id, 0.5]]),
      thresholdPercent: 0,
      useEmptyMasters: false,
      options: moveOptions,
    };
    const events = await during(rebalance({ ...seeds, request: () => request }), [
      { when: 300, act: () => scene.kill(giver) },
      { when: 1500, act: () => scene.kill(takers[1]) },
    ]);
    expect(events.at(-1)).toMatchObject(done);
    expect(await scene.finish()).toEqual(nothingLost);
    expect([...(await holdersIn(scene)).values()].sort()).toEqual([3277, 6553, 6554]);
  });
});

describeOn(byDefault('redis-server', 'valkey-9'), (engine) => {
  it('A node is replaced although it dies before the new one has its data', async () => {
    const { scene, giver, seeds } = await prepare(engine, 1);
    const spare = scene.live.ports.find((port) => !seeds.seeds.some((seed) => seed.port === port)) ?? 0;
    const events = await during(
      replaceNode({ ...seeds, newNode: { host: '127.0.0.1', port: spare }, oldId: () => giver.id }),
      [{ when: 'take-over', act: () => scene.kill(giver) }],
    );
    expect(events.at(-1)).toMatchObject(done);
    expect(await scene.finish()).toEqual(nothingLost);
    expect((await holdersIn(scene)).get(spare)).toBe(5461);
    expect((await linesAt(spare)).some(({ id }) => id === giver.id)).toBe(false);
  });
});

describeOn(byDefault('redis-8.8'), (engine) => {
  it('A topology file is applied with the replicas of a source and of a target', async () => {
    const { scene, giver, takers, seeds } = await prepare(engine);
    const layout: Layout = {
      masters: 3,
      replicas: 1,
      nodes: seeds.seeds.map((address) => ({
        address,
        zone: undefined,
        role: scene.masters.some(({ port }) => port === address.port) ? 'master' : 'replica',
        replicaOf: undefined,
        weight: address.port === giver.port ? 1 : 2,
      })),
    };
    const events = await during(applyLayout({ layout, moveOptions }), [
      { when: 300, act: () => scene.kill(giver) },
      { when: 1500, act: () => scene.kill(takers[1]) },
    ]);
    expect(events.at(-1)).toMatchObject(done);
    expect(await scene.finish()).toEqual(nothingLost);
    expect([...(await holdersIn(scene)).values()].sort()).toEqual([3277, 6553, 6554]);
  });
});
