/** Plans the restore of a verified backup to a cluster. Pure. */

import { slotHolders, type Topology } from '../../cluster/topology.ts';
import { refuseUnwritable } from '../../plan/obstacles.ts';
import { defaultMoveOptions, PLAN_VERSION, type PlainPlan, refTo, type Step } from '../../plan/plan.ts';
import type { VerifiedFile } from '../../plan/steps/restore-files.ts';
import { type FoundFile, librariesIn } from '../../plan/steps/restore-files.ts';

export interface RestoreRequest {
  readonly files: readonly FoundFile[];
  readonly replace: boolean;
  /** Skip keys of databases other than 0. */
  readonly onlyDb0: boolean;
  readonly functions: boolean;
}

/**
 * Throws a TribError ("unsafe") if the cluster has a problem, or if files contain different function libraries of the
 * same name.
 */
export function planRestore(topology: Topology, request: RestoreRequest): PlainPlan {
  refuseUnwritable(topology, 'restoring a backup');
  const { files } = request;
  const allDatabases = !request.onlyDb0 && files.some(({ otherKeys }) => otherKeys > 0);
  const masters = slotHolders(topology).map(refTo);
  const steps: Step[] = [];
  const withFunctions = request.functions ? files.filter(({ functions }) => functions.length > 0) : [];
  if (withFunctions.length > 0) {
    const libraries = librariesIn(withFunctions);
    steps.push({
      kind: 'load-functions',
      masters,
      files: withFunctions.map((file) => verifiedOnly(file, allDatabases)),
      libraries: [...libraries.keys()],
    });
  }
  steps.push({
    kind: 'restore-files',
    masters,
    files: files.map((file) => verifiedOnly(file, allDatabases)),
    ...(allDatabases && { allDatabases }),
  });
  return {
    version: PLAN_VERSION,
    operation: 'restore',
    seed: topology.seed,
    options: { ...defaultMoveOptions, replace: request.replace },
    steps,
  };
}

function verifiedOnly(found: FoundFile, allDatabases: boolean): VerifiedFile {
  const { file, bytes, sha256, modifiedMs, keys, otherKeys, slots } = found;
  return {
    file,
    bytes,
    sha256,
    modifiedMs,
    keys: allDatabases ? keys + otherKeys : keys,
    ...(slots && { slots }),
  };
}
