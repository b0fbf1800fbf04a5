import { expect, it } from 'vitest';
import { withContext } from '../../src/engine/with-context.ts';
import { apply, type Plan, reshard } from '../../src/index.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { startCluster } from '../../src/testing/index.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';

it('obeys options that are methods and getters of a class', async () => {
  await using cluster = await startCluster({ config: { 'cluster-node-timeout': '15000' } });
  const planned = await eventsOf(
    reshard({
      seeds: cluster.addresses,
      dryRun: true,
      request: ({ nodes }) => ({
        slots: 2,
        sourceIds: 'all',
        targetId: nodes[0]?.id ?? '',
        options: defaultMoveOptions,
      }),
    }),
  );
  const plan = planned.find((event) => event.type === 'planned')?.plan as Plan;
  class Declining {
    readonly plan = plan;
    readonly #answer = false;
    async approve(): Promise<boolean> {
      return this.#answer;
    }
  }
  class Dry {
    readonly plan = plan;
    get dryRun(): boolean {
      return true;
    }
  }
  expect((await eventsOf(apply(new Declining()))).at(-1)).toMatchObject({ outcome: 'declined' });
  expect((await eventsOf(apply(new Dry()))).at(-1)).toMatchObject({ outcome: 'planned' });
});

it('passes on every member of a class, with the instance as `this`', async () => {
  class Options {
    readonly dryRun = false;
    readonly #name = 'private';
    get name(): string {
      return this.#name;
    }
    describe(): string {
      return this.#name;
    }
  }
  const seen: string[] = [];
  await eventsOf(
    withContext(new Options(), async function* (context) {
      seen.push(context.options.name, context.options.describe());
      yield* [];
    }),
  );
  expect(seen).toEqual(['private', 'private']);
});
