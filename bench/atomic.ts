/**
 * Compares atomic slot migration on Valkey 9 by trib and by valkey-cli: a reshard of two masters, a rebalance to six.
 */
import { dirname, join } from 'node:path';
import { programOf } from '../test/helpers/servers/engines.ts';
import { type Servers, startServers } from '../test/helpers/servers/servers.ts';
import { expectFilled, fillSlots, idsOf, untilAgreed, untilOk } from './clusters.ts';
import { fasterRow, median, type Row, rounds, timeCommand } from './measure.ts';
import { fillings, sixMasters } from './rebalance.ts';

const valkeyCli = join(dirname(programOf('valkey-9')), 'valkey-cli');
const byValkeyCli = '--cluster-use-atomic-slot-migration';
/** 300,000 keys. */
const small = { firstSlot: 0, slots: 4096, keysEach: 73, bytesEach: 100 };

/** Durations of trib and of valkey-cli in ms. */
type Times = readonly [number[], number[]];

export async function atomicRows(): Promise<Row[]> {
  return [
    withoutGoal(rowOf('atomic reshard of 4096 slots x 73 keys of 100 B', await pairTimes(small))),
    withoutGoal(
      rowOf('the same with save points, where trib keeps copies by default', await pairTimes(small, true)),
    ),
    withoutGoal(
      rowOf('atomic rebalance from three to six masters, 300,000 keys of 100 B', await rebalanceTimes()),
    ),
  ];
}

export async function largeAtomicRow(): Promise<Row> {
  return rowOf('atomic reshard of three million keys of 100 B', await pairTimes({ ...small, keysEach: 733 }));
}

/** trib should take at most 1.15 times as long. */
function rowOf(name: string, [ours, theirs]: Times): Row {
  return fasterRow(`${name}; valkey-cli`, median(ours), median(theirs), 0.87);
}

/** The start of trib and its checks dominate a small migration. */
function withoutGoal(row: Row): Row {
  return { ...row, goal: '-', met: true };
}

/** Moves the same slots back and forth between two masters. */
async function pairTimes(filling: typeof small, isDefault = false): Promise<Times> {
  const servers = await twoMasters(isDefault ? '3600 1' : '');
  const flags = isDefault ? [] : ['--engine', 'atomic'];
  try {
    const [seed = ''] = servers.addresses;
    let [from = '', to = ''] = await idsOf(servers);
    await fillSlots(servers.nodes[0]?.port ?? 0, filling);
    const slots = String(filling.slots);
    const times: Times = [[], []];
    for (let run = 0; run < rounds * times.length; run++) {
      // Alternate which tool goes first, so that each moves the slots in both directions.
      const isOurs = run % 4 === 0 || run % 4 === 3;
      times[isOurs ? 0 : 1].push(
        isOurs
          ? timeCommand(process.execPath, [
              ...['bin/run.js', 'reshard', seed, '--from', from, '--to', to],
              ...['--slots', slots, ...flags, '--yes'],
            ])
          : timeCommand(valkeyCli, [
              ...['--cluster', 'reshard', seed, '--cluster-from', from, '--cluster-to', to],
              ...['--cluster-slots', slots, '--cluster-yes', byValkeyCli],
            ]),
      );
      [from, to] = [to, from];
      await untilAgreed(servers.nodes.map(({ port }) => port));
    }
    await expectFilled(servers, [filling]);
    return times;
  } finally {
    await servers.stop();
  }
}

async function twoMasters(save: string): Promise<Servers> {
  const servers = await startServers(['valkey-9', 'valkey-9'], { directives: [['save', save]] });
  timeCommand(valkeyCli, ['--cluster', 'create', ...servers.addresses, '--cluster-yes']);
  await untilOk(servers);
  return servers;
}

async function rebalanceTimes(): Promise<Times> {
  const times: Times = [[], []];
  for (let run = 0; run < rounds * times.length; run++) {
    const servers = await sixMasters('valkey-9');
    try {
      const [seed = ''] = servers.addresses;
      times[run % 2 === 0 ? 0 : 1].push(
        run % 2 === 0
          ? timeCommand(process.execPath, [
              ...['bin/run.js', 'rebalance', seed, '--use-empty-masters', '--engine', 'atomic', '--yes'],
            ])
          : timeCommand(valkeyCli, [
              ...['--cluster', 'rebalance', seed, '--cluster-use-empty-masters', byValkeyCli],
            ]),
      );
      await untilAgreed(servers.nodes.map(({ port }) => port));
      await expectFilled(servers, fillings);
    } finally {
      await servers.stop();
    }
  }
  return times;
}
