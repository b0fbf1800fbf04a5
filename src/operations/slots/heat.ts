/** Runs `trib slots --heat`: measures the load of each slot and shows it as a map. */

import { seedsOf } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { EVENTS_VERSION } from '../../runtime/events.ts';
import { heatData, heatLines } from './heat-map.ts';
import { slotHeat } from './run-heat.ts';

export async function runHeat(
  words: readonly string[],
  measureSeconds: number,
  openSession: OpenSession,
): Promise<void> {
  const seeds = seedsOf(words);
  const session = await openSession(seeds);
  const { credentials, tls, client, paint, write } = session;
  if (session.isTerminal) session.writeError(`Measuring the load of each slot for ${measureSeconds} s...\n`);
  const heat = await slotHeat({ seeds, credentials, tls, client }, measureSeconds * 1000);
  if (session.mode === 'human') write(`${heatLines(heat, paint).join('\n')}\n`);
  else if (session.mode === 'json') write(`${JSON.stringify(heatData(heat), undefined, 2)}\n`);
  else write(`${JSON.stringify({ v: EVENTS_VERSION, type: 'load-measured', ...heatData(heat) })}\n`);
}
