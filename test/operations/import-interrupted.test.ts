import { expect, it } from 'vitest';
import { importKeys } from '../../src/operations/import/run.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { fromServer } from '../sync/scene.ts';

it('leaves the listed keys on the source when an import is interrupted', async () => {
  await using scene = await fromServer(['bundled', 'bundled'], [], { masters: 1 });
  await scene.fill(1000);
  const stop = new AbortController();
  const events = importKeys({
    seeds: scene.target.addresses,
    source: { host: '127.0.0.1', port: scene.source.port },
    moveOptions: { ...defaultMoveOptions, keysPerSecond: 100 },
    signal: stop.signal,
  });
  for await (const { type } of events) if (type === 'keys-written') stop.abort();
  const [left, moved] = [Number(await scene.from.call('DBSIZE')), Number(await scene.to.call('DBSIZE'))];
  expect(left).toBeGreaterThan(900);
  expect(left + moved).toBe(1000);
});
