/** Defines a finding: a problem or a risk of a cluster, as data. health.ts collects them. Pure. */

import type { Remedy } from '../../core/advice.ts';
import type { Severity } from '../../core/severity.ts';
import { shortList } from '../../core/short-list.ts';
import type { Text } from '../../core/text.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { nameOfNode } from '../model/topology.ts';
import type { findingKinds } from './finding-kinds.ts';

export type FindingKind = keyof typeof findingKinds;

export interface Finding {
  readonly kind: FindingKind;
  readonly severity: Severity;
  /** A sentence that names nodes by address. */
  readonly message: Text;
  /** IDs of the affected nodes. */
  readonly nodes: readonly string[];
  readonly slots: readonly SlotRange[];
  /** What to do, in this order. A symptom has none of its own. */
  readonly remedies?: readonly Remedy[];
  /** Its own remedies, or those of its cause. Absent if there are none. */
  readonly cure?: readonly Remedy[];
  /** For a symptom: the kind of the finding that explains it. */
  readonly causedBy?: FindingKind;
  /** The setting that differs between the nodes, or that bars a replica from elections. */
  readonly setting?: string;
  /** The nodes that hold data of the slots. */
  readonly copies?: readonly CopyReport[];
  /** Makes "10 NOUN PREDICATE: NAMES. DETAIL" of like findings. */
  readonly several?: { readonly noun: string; readonly predicate: string; readonly detail?: string };
}

export interface CopyReport {
  readonly id: string;
  readonly address: string;
  readonly keys: number;
  readonly replicationId: string | null;
  readonly offset: number | null;
}

export function finding(
  kind: FindingKind,
  severity: Severity,
  message: Text,
  nodes: readonly { readonly id: string }[],
  slots: readonly SlotRange[] = [],
): Finding {
  return { kind, severity, message, nodes: nodes.map(({ id }) => id), slots };
}

/** For a message: at most a line. */
export function listNodes(nodes: readonly Parameters<typeof nameOfNode>[0][]): Text {
  return shortList(nodes.map(mention));
}
