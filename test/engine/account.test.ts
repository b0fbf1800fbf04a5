import { expect, it, onTestFinished } from 'vitest';
import { trib } from '../helpers/programs/run.ts';
import { simulated } from '../sim/world/vitest.ts';
import { withPause } from './account.shared.ts';
import { startClients } from './clients.ts';
import { Scene } from './scene.ts';

simulated();

it('says in its last line what it could not check, if clients delete keys and the user may not take a sample', async () => {
  const scene = await Scene.start({ engine: 'bundled', command: 'reshard', keys: 600 }, onTestFinished);
  for (const node of scene.servers)
    await node.call('ACL', 'SETUSER', 'operator', 'on', '>secret', '~*', '&*', '+@all', '-pttl');
  const clients = startClients(scene, 1);
  const words = [
    '--from',
    scene.source.id,
    '--to',
    scene.target.id,
    '--slots',
    '3',
    '--yes',
    '--user',
    'operator',
  ];
  const { code, stdout } = await trib(['reshard', scene.source.address, ...words], {
    env: { REDISCLI_AUTH: 'secret' },
  });
  await clients.stop();
  expect([code, stdout.trim().split('\n').at(-1)]).toEqual([
    0,
    expect.stringMatching(
      /^\[NOTE\] Keys: .* trib could not check that all keys are on their target: .*PTTL/,
    ),
  ]);
});

it('counts only the keys of an import that still existed when they were sent', async () => {
  const scene = await Scene.start({ engine: 'bundled', command: 'import', keys: 900 }, onTestFinished);
  const ran = await withPause(scene, () =>
    scene.source.send([...scene.data.keys()].filter((_, index) => index % 8 > 0).map((key) => ['DEL', key])),
  );
  expect(ran.code, ran.text).toBe(0);
  expect(ran.account).toMatchObject({ sent: await scene.target.call('DBSIZE'), leftOnSource: 0 });
});
