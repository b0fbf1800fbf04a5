import { findProblems } from '../../../src/cluster/findings/health.ts';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { type ShownFinding, shownFinding } from '../../../src/events/shown-events.ts';

/** The findings of a check, with their advice as the strings of JSON. */
export function shownProblems(topology: Topology): ShownFinding[] {
  return findProblems(topology).map(shownFinding);
}
