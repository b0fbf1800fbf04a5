/** Defines a finding about a group of Sentinels, as data. health.ts collects them. Pure. */

import type { Remedy } from '../core/advice.ts';
import type { Severity } from '../core/severity.ts';
import type { Text } from '../core/text.ts';
import type { Address } from '../protocol/text/addresses.ts';
import type { groupFindingKinds } from './finding-kinds.ts';
import { nameOf, type WatchedMaster } from './group.ts';

export type GroupFindingKind = keyof typeof groupFindingKinds;

export interface GroupFinding {
  readonly kind: GroupFindingKind;
  readonly severity: Severity;
  /** Name of the master that it concerns, if it is one. */
  readonly master?: string;
  /** A sentence that names nodes by address. */
  readonly message: Text;
  /** Addresses of the affected nodes: "host:port". */
  readonly nodes: readonly string[];
  readonly cure?: readonly Remedy[];
}

export function found(
  kind: GroupFindingKind,
  severity: Severity,
  watched: WatchedMaster | undefined,
  message: Text,
  nodes: readonly { readonly address: Address }[],
  cure?: Text,
): GroupFinding {
  const ofMaster = watched && { master: watched.name };
  const finding = { kind, severity, ...ofMaster, message, nodes: nodes.map(nameOf) };
  return cure === undefined ? finding : { ...finding, cure: [{ text: cure }] };
}
