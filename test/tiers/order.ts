/** Starts the longest files first, so that no worker ends long after the others. */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/**
 * Files that take a minute, and small ones that are slow: without the durations of an earlier run, vitest goes by size.
 * The first runs three clusters at once for five minutes. So those up to fix-states bear load, and elections come later.
 */
const longest = [
  'e2e/every-command/releases.servers',
  'e2e/docs/examples.servers',
  'e2e/docs/commands.servers',
  'e2e/networks/every-command.engines',
  'preflight/hazards.servers',
  'preflight/hazards.engines',
  'preflight/acl-table.servers',
  'preflight/acl-users.servers',
  'e2e/refusals/search.servers',
  'e2e/outages/search.servers',
  'operations/fix-states.servers',
  'engine/failovers/failover.servers',
  'e2e/moves/main-job.engines',
  'e2e/failures/crash-points.servers',
  'e2e/server-upgrades/rolling-upgrade.servers',
  'e2e/moves/workloads.servers',
  'e2e/moves/all-operations.servers',
  'operations/balance-by-load.servers',
  'e2e/lives/life.servers',
  'e2e/moves/main-job.servers',
  'testing/options.servers',
  'operations/flags/simulated',
  'e2e/every-command/simulated',
  'sim/lives/lives',
  'sim/chaos.unit',
];

function rankOf({ moduleId }: TestSpecification): number {
  const index = longest.findIndex((name) => moduleId.endsWith(`/test/${name}.test.ts`));
  return index < 0 ? longest.length : index;
}

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // Projects stay together: a worker that changes its project loads all modules again.
    return (await super.sort(files)).sort(
      (one, other) => one.project.name.localeCompare(other.project.name) || rankOf(one) - rankOf(other),
    );
  }
}
