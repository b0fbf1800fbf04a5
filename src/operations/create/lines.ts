/** Output of `trib create`; pipes get redis-cli's lines. */

import { bracketed } from '../../cli/views/node-lines.ts';
import type { Output, Preview } from '../../cli/views/output.ts';
import { shortRanges } from '../../cli/views/terminal/text.ts';
import { countSlots, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { nameOfPlace } from '../../cluster/placement/master-spread.ts';
import { counted } from '../../core/counted.ts';
import { foreign } from '../../core/secrets.ts';
import { say, type Text } from '../../core/text.ts';
import type { AssignSlots, CreatePlan, Plan, Replicate, Step } from '../../plan/plan.ts';
import { describeStep, stepsOf } from '../../plan/steps/kinds.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';

export const output: Output<CreatePlan> = {
  pipe: { planned, stepStarted },
  terminal: { preview, ending: () => 'Created the cluster in', showsRemaining: true },
};

/** For --rejoin, whose plans are those of several commands. */
export const rejoinOutput: Output = {
  terminal: {
    preview: (plan, topology) =>
      plan.operation === 'create'
        ? preview(plan, topology)
        : { heading: 'Bring nodes back', steps: 'always' },
    ending: () => 'The cluster is ready after',
    showsRemaining: true,
  },
};

function planned(plan: Plan, topology: Topology): Text[] {
  const assigned = stepsOf(plan.steps, 'assign-slots');
  const replicas = stepsOf(plan.steps, 'replicate');
  const lines = [
    ...stepsOf(plan.steps, 'wipe').map((step) => say`>>> The plan will first ${describeStep(step)}`),
    `>>> Performing hash slots allocation on ${topology.nodes.length} nodes...`,
    ...assigned.map(
      ({ slots: [range] }, index) => `Master[${index}] -> Slots ${range?.first} - ${range?.last}`,
    ),
    ...replicas.map(
      ({ node, master }) =>
        `Adding replica ${formatAddress(node.address)} to ${formatAddress(master.address)}`,
    ),
  ];
  if (plan.operation === 'create' && plan.antiAffinity !== 'perfect') {
    const who =
      plan.antiAffinity === 'replica-with-master'
        ? 'are in the same host as their master'
        : 'of the same master are in the same host';
    lines.push('>>> Trying to optimize slaves allocation for anti-affinity', `[WARNING] Some slaves ${who}`);
  }
  for (const { id, zone } of topology.nodes) {
    const own = plannedNodeLines(id, assigned, replicas);
    // Print the zone if there is one. Only a topology file sets it, so the output for a redis-cli command
    // line stays the same.
    lines.push(...own, ...(zone && own.length > 0 ? [`   zone: ${foreign(zone)}`] : []));
  }
  return lines;
}

function plannedNodeLines(
  id: string,
  assigned: readonly AssignSlots[],
  replicas: readonly Replicate[],
): string[] {
  const master = assigned.find(({ node }) => node.id === id);
  if (master !== undefined) {
    const { node, slots } = master;
    return [
      `M: ${id} ${formatAddress(node.address)}`,
      `   slots:${bracketed(slots)} (${countSlots(slots)} slots) master`,
    ];
  }
  const replica = replicas.find(({ node }) => node.id === id);
  if (replica === undefined) return [];
  return [`S: ${id} ${formatAddress(replica.node.address)}`, `   replicates ${replica.master.id}`];
}

/** Printed when the first step of a kind starts. */
const firstStepLines: Partial<Record<Step['kind'], string[]>> = {
  wipe: ['>>> Resetting the nodes'],
  'set-config-epoch': ['>>> Nodes configuration updated', '>>> Assign a different config epoch to each node'],
  meet: ['>>> Sending CLUSTER MEET messages to join the cluster'],
  'wait-joined': ['Waiting for the cluster to join'],
  'wait-serving': ['Waiting for the cluster to serve clients'],
};

export function stepStarted({ kind }: Step, first: boolean): string[] {
  return (first && firstStepLines[kind]) || [];
}

const wipeWarning =
  'The nodes are reset first: they lose their slots, roles and node IDs, and their data files are emptied.';

export function preview(plan: CreatePlan, topology: Topology): Preview {
  const assigned = stepsOf(plan.steps, 'assign-slots');
  const following = stepsOf(plan.steps, 'replicate');
  const cellsOf = (ref: NodeRef): Text[] => {
    const node = nodeById(topology, ref.id);
    return [mention(ref), node === undefined ? '' : nameOfPlace(node, 'zone')];
  };
  const rows = assigned.flatMap(({ node, slots }) => {
    const replicas = following
      .filter(({ master }) => master.id === node.id)
      .map((step) => cellsOf(step.node));
    const master = [...cellsOf(node), String(countSlots(slots)), shortRanges(slots, 2)];
    // One row for each replica.
    return [
      [...master, ...(replicas[0] ?? [])],
      ...replicas.slice(1).map((cells) => ['', '', '', '', ...cells]),
    ];
  });
  const cellsAt = (column: number): Text[] => rows.map((row) => row[column] ?? '');
  const zonesAt = (column: number) =>
    cellsAt(column).some(Boolean) ? [{ head: 'zone', cells: cellsAt(column) }] : [];
  const replicas = following.length === 0 ? '' : ` and ${counted(following.length, 'replica')}`;
  const where =
    plan.antiAffinity === 'replica-with-master'
      ? 'Some replicas are on the same host as their master. If the host fails, both are lost.'
      : 'Some replicas of one master are on the same host.';
  return {
    heading: `Create a cluster of ${counted(assigned.length, 'master')}${replicas}`,
    table: [
      { head: 'master', cells: cellsAt(0) },
      ...zonesAt(1),
      { head: 'slots', cells: cellsAt(2), align: 'right' },
      { head: '', cells: cellsAt(3) },
      { head: 'replicas', cells: cellsAt(4) },
      ...zonesAt(5),
    ],
    warnings: [
      ...stepsOf(plan.steps, 'wipe').map(() => wipeWarning),
      ...(plan.antiAffinity === 'perfect' ? [] : [where]),
    ],
  };
}
