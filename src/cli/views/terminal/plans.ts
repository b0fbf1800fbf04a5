/** Shows a plan on a terminal: a heading, followed by the changes in aligned columns. */
import {
  countSlots,
  inOrder,
  nameOfNode,
  nodeById,
  replicasOf,
  type Topology,
} from '../../../cluster/topology.ts';
import { byteCount } from '../../../core/byte-count.ts';
import {
  type CreatePlan,
  describeStep,
  type MoveSlots,
  nameOfRef,
  type Plan,
  type PlannedShare,
  type RebalancePlan,
  type Step,
} from '../../../plan/plan.ts';
import { countMovedSlots } from '../../../plan/slots-of-plan.ts';
import type { Session } from '../../session.ts';
import { columns } from './columns.ts';
import { capital, counted, paragraph, shortRanges } from './text.ts';

/** Steps that only prepare others or wait. Hidden, since they need no decision. */
const quietSteps: ReadonlySet<Step['kind']> = new Set<Step['kind']>([
  'set-config-epoch',
  'wait-joined',
  'wait-agreement',
  'wait-serving',
  'wait-replica-sync',
  'replica-failover',
  'replica-migration',
  'copy-functions',
]);

export function isShown({ kind }: Step): boolean {
  return !quietSteps.has(kind);
}

export function planLines(plan: Plan, topology: Topology, session: Session): string[] {
  const { heading, body } = pictureOf(plan, topology, session);
  return [
    ...paragraph(heading, session, { colour: 'bold' }),
    ...(body.length === 0 ? [] : ['', ...body]),
    ...(plan.steps.length === 0 ? [] : ['']),
  ];
}

interface Picture {
  readonly heading: string;
  readonly body: readonly string[];
}

function pictureOf(plan: Plan, topology: Topology, session: Session): Picture {
  const steps = plan.steps.filter(isShown);
  const listed = steps.flatMap((step) => stepLines(step, session));
  const [first] = steps;
  switch (plan.operation) {
    case 'create':
      return createPicture(plan, session);
    case 'reshard':
      return resharding(plan, session);
    case 'rebalance':
      return rebalancing(plan, topology, session);
    case 'fix':
      return { heading: 'Repair the cluster', body: listed };
    case 'topology':
      return { heading: 'Change the cluster to match the file', body: listed };
    case 'set-timeout':
      return {
        heading: `Set the node timeout of ${counted(plan.steps.length, 'node')}${first?.kind === 'set-node-timeout' ? ` to ${first.timeoutMs} ms` : ''}`,
        body: [],
      };
    case 'add-node': {
      const join = steps.find((step) => step.kind === 'join');
      const follow = steps.find((step) => step.kind === 'replicate');
      const role = follow === undefined ? 'master without slots' : `replica of ${nameOfRef(follow.master)}`;
      return join === undefined
        ? { heading: membershipHeading(plan), body: listed }
        : { heading: `${capital(stepText(join))} as a ${role}`, body: [] };
    }
    default: {
      const risks = risksOf(plan, topology).flatMap((text) => warning(text, session));
      return steps.length === 1 && first !== undefined
        ? { heading: capital(stepText(first)), body: risks }
        : {
            heading: membershipHeading(plan),
            body: [...listed, ...(risks.length === 0 ? [] : ['', ...risks])],
          };
    }
  }
}

/** What the operator should know before a node is removed. */
function risksOf({ operation, steps }: Plan, topology: Topology): string[] {
  if (operation !== 'del-node') return [];
  const node = nodeById(topology, steps.find((step) => step.kind === 'forget')?.id ?? '');
  if (node === undefined) return [];
  const master = nodeById(topology, node.masterId ?? '');
  const isLast = master !== undefined && replicasOf(topology, master.id).length === 1;
  return [
    ...(isLast ? [`This is the only replica of ${nameOfNode(master)}.`] : []),
    ...(node.view === undefined
      ? [
          `${nameOfNode(node)} does not answer, so it cannot be reset. Delete its nodes.conf and its data before you start it again, or clients may write to its old slots.`,
        ]
      : []),
  ];
}

/** Heading with the affected node. */
function membershipHeading({ operation, steps }: Plan): string {
  const forgotten = steps.find((step) => step.kind === 'forget')?.name;
  const joined = steps.find((step) => step.kind === 'join')?.node;
  const emptied = steps.find((step) => step.kind === 'move-slots')?.source;
  switch (operation) {
    case 'del-node':
      return `Remove ${forgotten ?? 'a node'} from the cluster`;
    case 'drain':
      return `Move all slots of ${emptied === undefined ? 'a master' : nameOfRef(emptied)} to the other masters`;
    case 'replace-node':
      return `Replace ${forgotten ?? 'a node'}${joined === undefined ? '' : ` with ${nameOfRef(joined)}`}`;
    case 'add-node':
      return 'Add a node to the cluster';
    case 'failover':
      return 'Promote a replica';
    case 'import':
      return 'Import keys into the cluster';
    default:
      return 'Restore a backup into the cluster';
  }
}

function stepLines(step: Step, session: Session): string[] {
  return paragraph(stepText(step), session, { sign: session.paint('dim', session.signs.note), indent: 2 });
}

/** Short description of a step. */
export function stepText(step: Step): string {
  switch (step.kind) {
    case 'move-slots':
      return `move ${counted(countSlots(step.slots), 'slot')} from ${nameOfRef(step.source)} to ${nameOfRef(step.target)}`;
    case 'join':
      return `add ${nameOfRef(step.node)} to the cluster`;
    case 'failover':
      return `promote ${nameOfRef(step.replica)}, replica of ${nameOfRef(step.master)}`;
    case 'take-over':
      return `copy the data of ${nameOfRef(step.master)} to ${nameOfRef(step.node)} and promote it`;
    case 'forget':
      return `remove ${step.name} from the cluster`;
    case 'reset':
      return `reset ${nameOfRef(step.node)}`;
    default:
      return describeStep(step).replace(/\d+(?:-\d+)?(?:,\d+(?:-\d+)?){5,}/g, shortList);
  }
}

/** "1,3-5,7 and 20 more" */
function shortList(list: string): string {
  const ranges = list.split(',');
  return `${ranges.slice(0, 3).join(',')} and ${ranges.length - 3} more`;
}

function createPicture(plan: CreatePlan, session: Session): Picture {
  const assigned = plan.steps.filter((step) => step.kind === 'assign-slots');
  const following = plan.steps.filter((step) => step.kind === 'replicate');
  const rows = assigned.flatMap(({ node, slots }) => {
    const replicas = following
      .filter(({ master }) => master.id === node.id)
      .map((step) => nameOfRef(step.node));
    const master = [nameOfRef(node), String(countSlots(slots)), shortRanges(slots, 2)];
    // One row for each replica.
    return [0, ...replicas.keys()]
      .slice(replicas.length === 0 ? 0 : 1)
      .map((index) => [...(index === 0 ? master : ['', '', '']), replicas[index] ?? '']);
  });
  const cellsAt = (column: number): string[] => rows.map((row) => row[column] ?? '');
  const replicas = following.length === 0 ? '' : ` and ${counted(following.length, 'replica')}`;
  const where =
    plan.antiAffinity === 'replica-with-master'
      ? 'Some replicas are on the same host as their master. If the host fails, both are lost.'
      : 'Some replicas of one master are on the same host.';
  return {
    heading: `Create a cluster of ${counted(assigned.length, 'master')}${replicas}`,
    body: [
      ...columns(
        [
          { head: 'master', cells: cellsAt(0) },
          { head: 'slots', cells: cellsAt(1), align: 'right' },
          { head: '', cells: cellsAt(2) },
          { head: 'replicas', cells: cellsAt(3) },
        ],
        session,
      ),
      ...(plan.antiAffinity === 'perfect' ? [] : ['', ...warning(where, session)]),
    ],
  };
}

function warning(text: string, session: Session): string[] {
  return paragraph(text, session, { sign: session.paint('yellow', session.signs.warning), indent: 2 });
}

function movesOf({ steps }: Plan): MoveSlots[] {
  return steps.filter((step) => step.kind === 'move-slots');
}

function resharding(plan: Plan & { operation: 'reshard' }, session: Session): Picture {
  const moves = movesOf(plan);
  const count = countMovedSlots(plan);
  const [target] = moves.map((move) => nameOfRef(move.target));
  const fewer = `The sources can give only ${counted(count, 'slot')} in proportion, not ${plan.slots}.`;
  return {
    heading: `Move ${counted(count, 'slot')}${target === undefined ? '' : ` to ${target}`}`,
    body: [
      ...columns(
        [
          { head: 'from', cells: moves.map(({ source }) => nameOfRef(source)) },
          { head: 'slots', cells: moves.map(({ slots }) => String(countSlots(slots))), align: 'right' },
          { head: '', cells: moves.map(({ slots }) => shortRanges(slots, 4)) },
        ],
        session,
      ),
      ...(count === plan.slots ? [] : ['', ...warning(fewer, session)]),
    ],
  };
}

function rebalancing(plan: RebalancePlan, topology: Topology, session: Session): Picture {
  const { by, shares, thresholdPercent } = plan;
  const notes = [
    ...shares
      .filter(({ isOff }) => isOff)
      .map(
        ({ node }) =>
          `${nameOfRef(node)} stays outside the threshold of ${thresholdPercent}%: a slot cannot be divided.`,
      ),
    ...inOrder(topology)
      .filter(({ id, role }) => role === 'master' && !shares.some(({ node }) => node.id === id))
      .map((node) => `${nameOfNode(node)} has no slots and gets none without --use-empty-masters.`),
  ].flatMap((text) =>
    paragraph(text, session, { sign: session.paint('cyan', session.signs.note), indent: 2 }),
  );
  const count = countMovedSlots(plan);
  if (count === 0) {
    const off = shares.some(({ isOff }) => isOff);
    const heading = off
      ? 'No move would bring the masters closer to their share'
      : `Nothing to rebalance: all masters are within ${thresholdPercent}% of their share`;
    return { heading, body: notes };
  }
  const size = (value: number): string => (by === 'memory' ? byteCount(value) : String(Math.round(value)));
  const change = ({ before, after }: PlannedShare): string => {
    const difference = after - before;
    if (Math.round(difference) === 0) return '';
    return `${difference > 0 ? '+' : '-'}${size(Math.abs(difference))}`;
  };
  const weighted = shares.some(({ weight }) => weight !== 1);
  return {
    heading: `Rebalance ${counted(shares.length, 'master')} by ${by}: ${counted(count, 'slot')} to move`,
    body: [
      ...columns(
        [
          { head: 'master', cells: shares.map(({ node }) => nameOfRef(node)) },
          {
            head: 'weight',
            cells: shares.map(({ weight }) => (weighted ? String(weight) : '')),
            align: 'right',
          },
          { head: 'now', cells: shares.map(({ before }) => size(before)), align: 'right' },
          { head: 'then', cells: shares.map(({ after }) => size(after)), align: 'right' },
          {
            head: '',
            cells: shares.map(change),
            align: 'right',
            colour: (cell) => (cell.startsWith('+') ? 'green' : 'yellow'),
          },
        ],
        session,
      ),
      ...(notes.length === 0 ? [] : ['', ...notes]),
    ],
  };
}
