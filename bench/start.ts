/** Measures how long trib takes to start and to create a cluster. */
import { startServers, until } from '../test/helpers/servers/servers.ts';
import { untilOk } from './clusters.ts';
import { aboveRow, fasterRow, median, type Row, rounds, timeAlternately, timeCommand } from './measure.ts';

const node = process.execPath;
const tribJs = 'bin/run.js';

export async function createRow(): Promise<Row> {
  const times: [number[], number[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    for (const which of [0, 1] as const) {
      const servers = await startServers(Array(6).fill('redis-server'));
      try {
        times[which].push(
          which === 0
            ? timeCommand(node, [tribJs, 'create', ...servers.addresses, '--replicas', '1', '--yes'])
            : timeCommand('redis-cli', [
                ...['--cluster', 'create', ...servers.addresses],
                ...['--cluster-replicas', '1', '--cluster-yes'],
              ]),
        );
      } finally {
        await servers.stop();
      }
    }
  }
  return fasterRow('create of 3+3 redis-servers; redis-cli', median(times[0]), median(times[1]), 1);
}

export async function startRows(): Promise<Row[]> {
  const servers = await startServers(Array(6).fill('redis-server'));
  try {
    const [seed = ''] = servers.addresses;
    timeCommand('redis-cli', [
      '--cluster',
      'create',
      ...servers.addresses,
      '--cluster-replicas',
      '1',
      '--cluster-yes',
    ]);
    await untilOk(servers);
    // redis-server delays the first synchronisation by up to five seconds.
    await until(async () => timeCheck(seed) !== undefined, 'a clean check', 20_000);
    const [bare = 0, version = 0, check = 0] = timeAlternately(15, [
      [node, ['-e', '0']],
      [node, [tribJs, '--version']],
      [node, [tribJs, 'check', seed]],
    ]);
    return [
      aboveRow('trib --version', version, bare, 40),
      aboveRow('trib check, six healthy nodes', check, bare, 120),
    ];
  } finally {
    await servers.stop();
  }
}

function timeCheck(seed: string): number | undefined {
  try {
    return timeCommand(node, [tribJs, 'check', seed]);
  } catch {
    return undefined;
  }
}
