/** Moves half the slots of a Valkey 9 master with ten million keys, and measures the longest wait of its client. */
import { dirname, join } from 'node:path';
import { RawConnection } from '../test/helpers/clients/raw-connection.ts';
import { programOf } from '../test/helpers/servers/engines.ts';
import { startServers } from '../test/helpers/servers/servers.ts';
import { idsOf, untilAgreed, untilOk } from './clusters.ts';
import { fasterRow, median, milliseconds, type Row, rounds, timeCommand } from './measure.ts';
import { watchReplies } from './pause-watch.ts';

const valkeyCli = join(dirname(programOf('valkey-9')), 'valkey-cli');
const keys = 10_000_000;
const longestGoalMs = 500;

/** Returns its duration in ms. */
type Reshard = (seed: string, from: string, to: string) => number;

const byTrib: Reshard = (seed, from, to) =>
  timeCommand(process.execPath, [
    'bin/run.js',
    'reshard',
    seed,
    '--from',
    from,
    '--to',
    to,
    '--slots',
    '8192',
    '--yes',
  ]);
const byPeer: Reshard = (seed, from, to) =>
  timeCommand(valkeyCli, [
    ...['--cluster', 'reshard', seed, '--cluster-from', from, '--cluster-to', to],
    ...['--cluster-slots', '8192', '--cluster-yes', '--cluster-use-atomic-slot-migration'],
  ]);

interface Result {
  readonly tookMs: number;
  readonly longestMs: number;
}

export async function largeMasterRows(): Promise<Row[]> {
  const [ours, theirs]: [Result[], Result[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    ours.push(await measure(byTrib));
    theirs.push(await measure(byPeer));
  }
  const of = (results: Result[], field: keyof Result): number =>
    median(results.map((result) => result[field]));
  const name = 'atomic reshard of five of ten million keys; valkey-cli';
  return [
    fasterRow(name, of(ours, 'tookMs'), of(theirs, 'tookMs'), 0.4),
    {
      name: 'longest wait of a client meanwhile',
      ours: milliseconds(of(ours, 'longestMs')),
      peer: milliseconds(of(theirs, 'longestMs')),
      figure: '-',
      goal: `< ${longestGoalMs} ms`,
      met: of(ours, 'longestMs') < longestGoalMs,
    },
  ];
}

async function measure(reshard: Reshard): Promise<Result> {
  const servers = await startServers(['valkey-9', 'valkey-9'], {
    nodeTimeoutMs: 15_000,
    directives: [['enable-debug-command', 'yes']],
  });
  const [port = 0, targetPort = 0] = servers.nodes.map((node) => node.port);
  const [source, target] = await Promise.all([RawConnection.open(port), RawConnection.open(targetPort)]);
  try {
    const [seed = '', added = ''] = servers.addresses;
    await source.call('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
    timeCommand(valkeyCli, ['-p', String(port), 'DEBUG', 'POPULATE', String(keys), 'session', '40']);
    timeCommand(process.execPath, ['bin/run.js', 'add-node', added, seed, '--yes']);
    await untilAgreed([port, targetPort]);
    await untilOk(servers);
    const [from = '', to = ''] = await idsOf(servers);
    const watch = await watchReplies(port, ['PING'], 5);
    const tookMs = reshard(seed, from, to);
    const found = Number(await source.call('DBSIZE')) + Number(await target.call('DBSIZE'));
    const longestMs = await watch.end();
    if (found !== keys) throw new Error(`The masters have ${found} of ${keys} keys`);
    return { tookMs, longestMs };
  } finally {
    source.close();
    target.close();
    await servers.stop();
  }
}
