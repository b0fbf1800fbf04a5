/**
 * Finds what is wrong with a group, and what would keep the Sentinels from replacing a master that fails. Pure.
 *
 * An error means that clients are not served, or that no replica could be promoted; a warning needs attention; a note
 * is for information.
 */

import { advice } from '../core/advice.ts';
import { severities } from '../core/severity.ts';
import { say } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import { found, type GroupFinding, type GroupFindingKind } from './finding.ts';
import { type Group, nameOf } from './group.ts';
import { findSentinelProblems } from './sentinels.ts';
import { findServerProblems } from './servers.ts';
import { findSettingProblems } from './settings.ts';

/** Errors first, then warnings, then notes. */
export function findGroupProblems(group: Group): GroupFinding[] {
  const findings = [
    ...watchesNothing(group),
    ...findSentinelProblems(group),
    ...group.masters.flatMap((watched) => [
      ...findServerProblems(group, watched),
      ...findSettingProblems(group, watched),
    ]),
  ];
  return severities.flatMap((severity) => findings.filter((finding) => finding.severity === severity));
}

const passing: readonly GroupFindingKind[] = [
  'disagreement',
  'unknown-sentinel',
  'other-master',
  'failover',
  'wrong-role',
  'unreachable-address',
];

/** True for findings that may change within seconds, because Sentinels exchange their state every two seconds. */
export function mayPass({ kind }: GroupFinding): boolean {
  return passing.includes(kind);
}

function watchesNothing({ seed, masters }: Group): GroupFinding[] {
  if (masters.length > 0) return [];
  const name = nameOf({ address: seed });
  const remedy = say`Name one: ${advice`trib call ${name} sentinel monitor mymaster HOST PORT 2`}.`;
  const message = say`Sentinel ${mention(name)} watches no master.`;
  return [found('no-master', 'error', undefined, message, [{ address: seed }], remedy)];
}
