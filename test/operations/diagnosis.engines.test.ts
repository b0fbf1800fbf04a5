import { expect, it } from 'vitest';
import { allEngines, describeOn, on } from '../helpers/servers/engines.ts';
import { paused, problems, started } from './diagnosis.shared.ts';

describeOn(allEngines, (engine) => {
  it('check reports a paused master', async () => {
    const { owner, other } = await started(on(engine));
    await owner.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
    expect(await problems({ seeds: [other] })).toMatchObject([paused]);
    await owner.call('CLIENT', 'UNPAUSE');
    expect(await problems({ seeds: [other] })).toEqual([]);
  });
});
