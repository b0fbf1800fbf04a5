/** Output of `trib scale`. Pipes get the steps of the plan, without a line for each slot. */

import type { Output, Preview } from '../../cli/views/output.ts';
import { movedText } from '../../cli/views/plan-lines.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { capital } from '../../core/sentence.ts';
import { span } from '../../core/short-list.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { describeStep, type Plan } from '../../plan/plan.ts';
import { predictRoles, type Roles, rolesOf } from '../../plan/predict-roles.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';

export const output: Output = {
  pipe: { progress: () => () => '', success: 'The cluster is scaled.' },
  terminal: {
    preview,
    ending: (event) => `Scaled the cluster${event.slots > 0 ? `, moving ${movedText(event)}` : ''} in`,
  },
  countsMoves: true,
};

/** A row for each shard that comes or goes, and one for all others. */
function preview(plan: Plan, topology: Topology): Preview {
  const [before, after] = [rolesOf(topology), predictRoles(plan, topology, new Map()).roles];
  const added = plan.operation === 'scale' ? idsOf(plan.added).filter((id) => after.get(id)?.slots) : [];
  const removed = [...before].flatMap(([id, { masterId }]) =>
    after.has(id) || masterId !== undefined ? [] : id,
  );
  const others = [...after].flatMap(([id, { slots }]) => (slots > 0 && !added.includes(id) ? id : []));
  const rowOf = (change: string, id: string, roles: Roles) => ({
    change,
    ids: [id],
    master: mention(roles.get(id)?.name ?? id),
    replicas: [...roles.values()].flatMap(({ masterId, name }) => (masterId === id ? mention(name) : [])),
  });
  const rows = [
    ...added.map((id) => rowOf('add', id, after)),
    ...removed.map((id) => rowOf('remove', id, before)),
    ...(others.length === 0
      ? []
      : [{ change: 'keep', ids: others, master: counted(others.length, 'other'), replicas: undefined }]),
  ];
  const resets = stepsOf(plan.steps, 'reset').length > 0;
  const title = `Scale to ${counted(added.length + others.length, 'shard')}`;
  const shards = rows.flatMap(({ change, master, replicas }) =>
    replicas === undefined ? [] : say`${capital(change)} ${master}, with ${describeReplicas(replicas)}.`,
  );
  return {
    heading: `${title}: ${counted(countMovedSlots(plan), 'slot')} to move`,
    beforeAndAfter: { heading: (slots) => `${title}: move ${slots}`, changes: shards },
    table: [
      { head: '', cells: rows.map(({ change }) => change) },
      { head: 'master', cells: rows.map(({ master }) => master) },
      {
        head: 'replicas',
        cells: rows.map(({ replicas }) => (replicas === undefined ? '' : joinText(replicas, ', ') || 'none')),
      },
      { head: 'slots now', cells: rows.map(({ ids }) => slotsOf(ids, before)), align: 'right', spare: 1 },
      { head: 'slots then', cells: rows.map(({ ids }) => slotsOf(ids, after)), align: 'right' },
    ],
    notes: [
      ...stepsOf(plan.steps, 'copy-setup').map((step) => say`First ${describeStep(step)}.`),
      ...(resets ? ['Removed nodes are reset and emptied. They keep running until you stop them.'] : []),
    ],
  };
}

function slotsOf(ids: readonly string[], roles: Roles): string {
  return span(ids.map((id) => roles.get(id)?.slots ?? 0));
}

function describeReplicas(replicas: readonly Text[]): Text {
  if (replicas.length === 0) return 'no replica';
  return say`${replicas.length > 1 ? 'replicas' : 'replica'} ${joinText(replicas, ', ')}`;
}
