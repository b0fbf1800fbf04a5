/** Verifies that servers have neither crashed nor restarted, and that replicas have the data of their masters. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { textAt } from '../../helpers/servers/clusters.ts';
import { until } from '../../helpers/servers/servers.ts';

/** What the servers log for a signal, an assertion, a panic, and a command that fails on a replica. */
const crash = /BUG REPORT|crashed by signal|ASSERTION FAILED|Guru Meditation|== CRITICAL ==/;

async function infoField(port: number, section: string, name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:(.*)\r$`, 'm').exec(await textAt(port, 'INFO', section))?.[1];
}

/** Returns the run ID of each server by its port, or why it does not answer. */
export async function runIdsOf(ports: readonly number[]): Promise<Record<number, string | undefined>> {
  const runIdOf = (port: number) => infoField(port, 'server', 'run_id').catch(String);
  return Object.fromEntries(await Promise.all(ports.map(async (port) => [port, await runIdOf(port)])));
}

export function expectNoCrashIn(logs: readonly string[]): void {
  for (const log of logs) {
    const text = readFileSync(log, 'latin1');
    // Shows that this is the server's log.
    expect(text, log).toMatch(/Ready to accept connections/);
    const at = text.search(crash);
    if (at >= 0) expect.fail(`A server has crashed. Its log:\n${text.slice(at, at + 2000)}`);
  }
}

export async function untilReplicated(ports: readonly number[]): Promise<void> {
  const untilEqual = async (port: number): Promise<void> => {
    const isEqual = async (): Promise<boolean> => {
      const master = await infoField(port, 'replication', 'master_port');
      if (master === undefined) return true;
      if ((await infoField(port, 'replication', 'master_link_status')) !== 'up') return false;
      return (await textAt(port, 'DEBUG', 'DIGEST')) === (await textAt(Number(master), 'DEBUG', 'DIGEST'));
    };
    await until(isEqual, `the replica on ${port} to have the data of its master`);
  };
  await Promise.all(ports.map(untilEqual));
}
