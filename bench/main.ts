/**
 * Compares trib with redis-cli and redis-server, and prints the ratios: `npm run bench -- [GROUP...]`. The groups are
 * in the table below. `npm run bench -- compare REV` compares it with an earlier revision instead.
 */

import { atomicRows, largeAtomicRow } from './atomic.ts';
import { clientPauseRows } from './client-pause.ts';
import { compareWith, parts } from './compare.ts';
import { durableRows } from './durable.ts';
import { jobRows } from './jobs.ts';
import { keysRows } from './keys.ts';
import { largeMasterRows } from './large-master.ts';
import { largeSlotRows } from './large-slots.ts';
import { printHead, printRows, type Row } from './measure.ts';
import { mixedScaleOutRows } from './mixed-scale-out.ts';
import { networkRows } from './network.ts';
import { nodeSpeed } from './node-speed.ts';
import { openSlotRows } from './open-slots.ts';
import { rdbRows } from './rdb.ts';
import { rebalanceRows } from './rebalance.ts';
import { redis8Rows } from './redis8.ts';
import { reshardRows } from './reshard.ts';
import { scaleOutRow } from './scale-out.ts';
import { shareRows } from './share.ts';
import { atomicShareRows } from './share-atomic.ts';
import { syncRows } from './sync.ts';
import { testingRows } from './testing.ts';
import { thousandNodeRows } from './thousand-nodes.ts';

const groups: Readonly<Record<string, () => Promise<Row[]>>> = {
  network: networkRows,
  reshard: reshardRows,
  durable: durableRows,
  scale: async () => [await largeAtomicRow(), await scaleOutRow()],
  mixed: mixedScaleOutRows,
  pause: clientPauseRows,
  share: shareRows,
  'open-slots': openSlotRows,
  'share-atomic': atomicShareRows,
  rebalance: rebalanceRows,
  atomic: atomicRows,
  redis8: redis8Rows,
  'large-master': largeMasterRows,
  'large-slots': largeSlotRows,
  thousand: thousandNodeRows,
  sync: syncRows,
  keys: keysRows,
  jobs: jobRows,
  node: nodeSpeed,
  rdb: rdbRows,
  testing: testingRows,
};

const chosen = process.argv.slice(2);
const unknown = chosen.filter((name) => groups[name] === undefined);
const [first, revision, ...chosenParts] = chosen;
if (first === 'compare' && revision !== undefined && chosenParts.every((name) => name in parts)) {
  printHead(revision);
  for await (const rows of compareWith(revision, chosenParts)) printRows(rows);
} else if (unknown.length > 0) {
  process.stderr.write(
    `No such group: ${unknown.join(', ')}. Choose from: ${Object.keys(groups).join(', ')}; or: compare REV [${Object.keys(parts).join('|')}].\n`,
  );
  process.exitCode = 2;
} else {
  printHead();
  for (const [name, group] of Object.entries(groups)) {
    if (chosen.length === 0 || chosen.includes(name)) printRows(await group());
  }
}
