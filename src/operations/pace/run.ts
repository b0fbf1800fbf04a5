/** Lists the jobs that run on a cluster and changes their pace. */
import { answeringMasters } from '../../cluster/slots/slot-facts.ts';
import { withPool } from '../../context/open-pool.ts';
import type { SeededOptions } from '../../context/options.ts';
import type { PaceChange } from '../../jobs/messages.ts';
import { askJobs, requireAccessToJobs } from '../../jobs/running-jobs.ts';
import type { RunningJob } from '../../plan/job-reports.ts';
import { survey } from '../../survey/survey.ts';

export interface PaceOptions extends SeededOptions {
  /** Undefined: only list the jobs. */
  readonly change?: PaceChange | undefined;
}

export interface PacedJob extends RunningJob {
  /** Limitations of the change, a sentence each. */
  readonly notes: readonly string[];
}

/** The jobs after the change, oldest first. Throws a TribError if no seed answers, or the user may not ask. */
export async function changePace({ seeds, change, ...options }: PaceOptions): Promise<readonly PacedJob[]> {
  return withPool(options, async (pool) => {
    const masters = answeringMasters(await survey(pool, seeds));
    const answers = await askJobs(pool, masters, change);
    if (answers.length === 0 && masters[0]) await requireAccessToJobs(pool, masters[0]);
    return answers.map(({ job, notes }) => ({ ...job, notes }));
  });
}
