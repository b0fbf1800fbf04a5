/** The final look at the keys of a move, one of which is not on its target. */

import { expect, it } from 'vitest';
import { Learned } from '../../src/context/learned.ts';
import { examineKeys } from '../../src/engine/account/observe.ts';
import { Recount } from '../../src/engine/account/recount.ts';
import type { Facts, Flow } from '../../src/preflight/facts.ts';
import { unseen } from '../../src/survey/key-presence.ts';
import { askInfo } from '../../src/survey/removals.ts';
import { survey } from '../../src/survey/survey.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';
import { keyOf, start } from '../sim/moves/four-slots.ts';
import type { Server } from '../sim/servers/server.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

it('A key that a client may have deleted on the successor of a target is not lost', async () => {
  const { source: holder, target: former } = await start();
  const pool = testPool();
  const peerOf = ({ id, host, port }: Server) => ({ id, address: { host, port } });
  const topology = await survey(pool, [peerOf(holder).address]);
  const guard = stepContext(pool).guards.of(pool.at(peerOf(holder)));
  await guard.spotCheck.check(unseen([Buffer.from(keyOf(0, 0))], 0));
  expect(guard.spotCheck.of.any.arrivals).toEqual({ asked: 1, missing: 0 });

  /** The plan has statistics only of its own target, and these show no deletion. */
  const verdictWithTarget = async (node: Server) => {
    const target = { ...peerOf(node), info: await askInfo(pool.at(peerOf(node))) };
    const flows = [{ step: { kind: 'move-slots' }, target } as Flow];
    const counts = { sent: 81, found: 80, shortfall: 1, leftOnSource: 0 };
    const ended = { flows, counts, guards: [guard], staying: new Map(), tookMs: 100 };
    return (await examineKeys(ended, new Recount({ topology } as Facts, pool, new Learned()))).verdict.is;
  };
  expect(await verdictWithTarget(holder)).toBe('lost');
  expect(await verdictWithTarget(former)).toBe('complete');
});
