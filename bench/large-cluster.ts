/**
 * Measures a cluster of 200 bundled nodes. Every node is connected to every other, all on this machine. Many systems
 * limit a process to 20,000 open files, so the nodes are spread over five processes.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { create } from '../src/operations/create/run.ts';
import { until } from '../test/helpers/servers/servers.ts';
import { fasterRow, type Row, timeAlternately, timeCommand } from './measure.ts';

const processes = 5;
const nodesEach = 40;

interface HostedNodes {
  readonly ports: readonly number[];
  stop(): Promise<void>;
}

async function hostNodes(): Promise<HostedNodes> {
  const child = spawn(process.execPath, ['bench/host-nodes.mjs', String(nodesEach)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const ended = once(child, 'exit');
  const [line] = await Promise.race([once(child.stdout, 'data'), ended]);
  if (child.exitCode !== null) throw new Error(`nodes could not be started: exit code ${child.exitCode}`);
  return {
    ports: JSON.parse(String(line)),
    async stop() {
      child.stdin.end();
      await ended;
    },
  };
}

export async function largeClusterRows(): Promise<Row[]> {
  const hosts: HostedNodes[] = [];
  try {
    // Sequentially, because free ports are found by trying.
    for (let index = 0; index < processes; index++) hosts.push(await hostNodes());
    const nodes = hosts.flatMap(({ ports }) => ports.map((port) => ({ host: '127.0.0.1', port })));
    const seed = `127.0.0.1:${nodes[0]?.port}`;
    for await (const event of create({ nodes, replicas: 0, joinTimeoutMs: 240_000 })) {
      if (event.type === 'finished' && event.outcome !== 'done') throw new Error('the cluster was not made');
    }
    await until(async () => passes(seed), 'a clean check', 60_000);
    const [ours = 0, theirs = 0] = timeAlternately(5, [
      [process.execPath, ['bin/run.js', 'check', seed]],
      ['redis-cli', ['--cluster', 'check', seed]],
    ]);
    return [
      fasterRow(
        `check of ${nodes.length} bundled nodes in ${processes} processes; redis-cli`,
        ours,
        theirs,
        3,
      ),
    ];
  } finally {
    await Promise.all(hosts.map((host) => host.stop()));
  }
}

function passes(seed: string): boolean {
  try {
    timeCommand(process.execPath, ['bin/run.js', 'check', seed]);
    return true;
  } catch {
    return false;
  }
}
