/** Runs each command that connects once, so that `npm test` misses none, whichever other files it leaves out. */

import { expect, it } from 'vitest';
import { expectNothingLost } from '../../helpers/data/intact.ts';
import { trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';
import type { Use } from './commands.ts';
import { commands, withOtherKeys } from './commands.ts';
import { withScene } from './plain-scene.ts';

simulated();

it.each(Object.entries(commands))('trib %s succeeds', (name, prepare) =>
  withScene(async (scene) => {
    const { words, afterSuccess }: Use = await prepare(scene);
    const ran = await trib(words);
    expect(ran.code, ran.stdout + ran.stderr).toBe(0);
    await afterSuccess(ran);
    if (!withOtherKeys.includes(name)) await expectNothingLost(scene.live.ports[0] ?? 0, scene.dataset);
  }),
);
