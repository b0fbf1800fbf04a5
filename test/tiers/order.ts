/** Starts the longest files first, so that no worker ends long after the others. */
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { recordedSeconds } from './times.ts';

/** These start first. One runs three clusters at once for minutes, which the others bear, but tests with elections do not. */
const first = [
  'e2e/every-command/releases.servers',
  'e2e/docs/examples.servers',
  'e2e/docs/commands.servers',
  'e2e/networks/every-command.engines',
  'preflight/hazards.servers',
  'preflight/hazards.engines',
  'preflight/acl-users.servers',
  'e2e/refusals/search.servers',
  'e2e/outages/search.servers',
  'operations/fix-states.servers',
];

function rankOf({ moduleId }: TestSpecification): number {
  const index = first.findIndex((name) => moduleId.endsWith(`/test/${name}.test.ts`));
  return index < 0 ? first.length : index;
}

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const secondsOf = recordedSeconds();
    // Projects stay together: a worker that changes its project loads all modules again.
    return files.toSorted(
      (one, other) =>
        one.project.name.localeCompare(other.project.name) ||
        rankOf(one) - rankOf(other) ||
        secondsOf(other) - secondsOf(one),
    );
  }
}
