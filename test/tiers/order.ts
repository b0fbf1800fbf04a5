/** Starts the longest files first, so that no worker ends long after the others. */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Files that take a minute or more. Without the durations of an earlier run, vitest would go by their size. */
const longest = [
  'e2e/releases/older-redis.servers',
  'e2e/releases/newer-redis.servers',
  'docs/examples.servers',
  'e2e/releases/valkey.servers',
  'e2e/versions/rolling-upgrade.servers',
  'engine/hazards.servers',
  'e2e/moves/all-operations.servers',
  'cli/busy-masters.servers',
  'docs/commands.servers',
  'e2e/failures/crash-points.servers',
  'engine/healthy.servers',
  'e2e/moves/main-job.engines',
  'engine/account.servers',
  'engine/failover.servers',
  'engine/hazards.engines',
  'engine/acl-users.servers',
  'outages/search.servers',
  'sync/migrations.servers',
  'operations/reshard.servers',
  'operations/reshard.engines',
  'operations/membership/run-twice.engines',
  'released/user-project.servers',
  'node/clients/connections/long-replies.servers',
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
