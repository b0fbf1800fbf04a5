/** A cluster of many nodes in one process, which answer surveys but hold no data. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';

export interface Farm {
  /** The masters come first. */
  readonly nodes: readonly { readonly id: string; readonly port: number }[];
  stop(): Promise<void>;
}

export async function startFarm(count: number, replicas = 1): Promise<Farm> {
  // Benchmarks are bundled, so the path is relative to the project and not to this file.
  const words = ['test/helpers/servers/node-farm.mjs', String(count), String(replicas)];
  const child = spawn(process.execPath, words, {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const ended = once(child, 'exit');
  const [line] = await Promise.race([once(child.stdout, 'data'), ended]);
  if (child.exitCode !== null) throw new Error(`the nodes could not be started: exit code ${child.exitCode}`);
  return {
    nodes: JSON.parse(String(line)),
    async stop() {
      child.stdin.end();
      await ended;
    },
  };
}
