/** What the tests of diagnosis.*test.ts share. */

import { expect, onTestFinished } from 'vitest';
import { check, type Finding } from '../../src/index.ts';
import { type ClusterOptions, startCluster, type TestNode } from '../../src/testing/index.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';

export async function started(options: ClusterOptions) {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.stop());
  const owner = cluster.masterOf('key');
  return { cluster, owner, other: cluster.masters.find((node) => node !== owner) as TestNode };
}

export async function problems(
  options: Parameters<typeof check>[0],
): Promise<Pick<Finding, 'severity' | 'message' | 'cure'>[]> {
  return (await eventsOf(check(options)))
    .flatMap((event) =>
      event.type === 'checked' || event.type === 'group-checked' ? [...event.findings] : [],
    )
    .filter(({ severity }) => severity !== 'note');
}

export const paused = { severity: 'error', message: expect.stringContaining('holds writes: it is paused') };
