/** The plans that move slots, on a terminal of 80 by 24. `--update` rewrites the screens. */

import { describe, expect, it } from 'vitest';
import type { Session } from '../../../src/cli/session.ts';
import type { Output, Preview } from '../../../src/cli/views/output.ts';
import { preflightNotes } from '../../../src/cli/views/safety-notes.ts';
import { ShownNames } from '../../../src/cli/views/shown-names.ts';
import { paintFor, printable, signsFor } from '../../../src/cli/views/style.ts';
import { planLines } from '../../../src/cli/views/terminal/plans.ts';
import { reportLines } from '../../../src/cli/views/terminal/reports.ts';
import { nameOfNode, nodeById, type Topology } from '../../../src/cluster/model/topology.ts';
import { output as drainOutput } from '../../../src/operations/drain/lines.ts';
import { planDrain } from '../../../src/operations/drain/plan.ts';
import { output as rebalanceOutput } from '../../../src/operations/rebalance/lines.ts';
import { planRebalance } from '../../../src/operations/rebalance/plan.ts';
import { output as reshardOutput } from '../../../src/operations/reshard/lines.ts';
import { planReshard } from '../../../src/operations/reshard/plan.ts';
import { output as scaleOutput } from '../../../src/operations/scale/lines.ts';
import { planScale } from '../../../src/operations/scale/plan.ts';
import { type NodeRef, nameOfRef, defaultMoveOptions as options, type Plan } from '../../../src/plan/plan.ts';
import { predictRoles } from '../../../src/plan/predict-roles.ts';
import { stepsOf } from '../../../src/plan/steps/kinds.ts';
import { copiesRule } from '../../../src/preflight/copies.ts';
import { durabilityRule } from '../../../src/preflight/durability.ts';
import type { Facts } from '../../../src/preflight/facts.ts';
import { promotionRule } from '../../../src/preflight/promotion.ts';
import { sixtyPods } from '../../helpers/fakes/sixty-pods.ts';
import { clusterOf, idOf, threeMasters } from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

const cost = { of: 'move', keys: 1484, bytes: 710_000, durationMs: 900 } as const;
const replicas = [1, 2, 3].map((master) => ({ number: master + 3, replicaOf: master }));
const view = { settings: new Map([['save', '3600 1']]), info: new Map() };
const three = clusterOf([...threeMasters, ...replicas], view);
const quarters = ['0-4095', '4096-8191', '8192-12287', '12288-16383'];
const four = clusterOf(
  [...[1, 2, 3, 7].map((number, at) => ({ number, slots: quarters[at] ?? '' })), ...replicas],
  view,
);
const thirty = sixtyPods();

function terminalFor(topology: Topology, hasColours = false): Session {
  const names = new ShownNames();
  names.learn(topology);
  const paint = paintFor(true, hasColours, {});
  return { names, paint, isTerminal: true, width: 80, height: 24, signs: signsFor({}) } as Session;
}

/** Returns the notes on saves, promotions, forks, copies and memory. */
function preflightOf(plan: Plan, topology: Topology): Parameters<typeof preflightNotes>[0] {
  const serverOf = (ref: NodeRef) => ({ ...nodeById(topology, ref.id)?.view, name: nameOfRef(ref) });
  const flows = stepsOf(plan.steps, 'move-slots').map((step) => ({
    ...{ step, way: topology.nodes.length > 10 ? 'atomic' : 'migrate', keys: 1000 },
    ...{ source: serverOf(step.source), target: serverOf(step.target) },
  }));
  const outlook = predictRoles(plan, topology, new Map());
  const facts = { plan, topology, flows, outlook } as unknown as Facts;
  const results = [durabilityRule, promotionRule, copiesRule].flatMap(({ name, judge }) =>
    (judge(facts) ?? []).map((objection) => ({ rule: name, ...objection })),
  );
  const targets = topology.nodes.filter(({ id }) => flows.some(({ target }) => target.id === id));
  return {
    results,
    memory: targets.flatMap((node) => {
      const usedBytes = node.view?.memory?.usedBytes;
      if (usedBytes === undefined) return [];
      return { node: nameOfNode(node), usedBytes, estimatedBytes: usedBytes + 2e8, limitBytes: 4e9 };
    }),
  };
}

function screenOf<P extends Plan>(
  plan: P,
  output: Output<P>,
  topology: Topology,
  session: Session,
): string[] {
  const preview = output.terminal?.preview?.(plan, topology) as Preview;
  const notes = preflightNotes(preflightOf(plan, topology), true, session);
  return [
    ...planLines({ plan, topology, cost }, preview, session),
    ...notes.flatMap((note) => reportLines(note, session)),
  ];
}

async function expectPlan<P extends Plan>(plan: P, output: Output<P>, topology: Topology): Promise<void> {
  const name = `../../fixtures/screens/80/${topology.nodes.length > 10 ? 'fleet' : 'plan'}-${plan.operation}`;
  const lines = screenOf(plan, output, topology, terminalFor(topology));
  await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`${name}.txt`);
  const coloured = screenOf(plan, output, topology, terminalFor(topology, true));
  await expect(printable(`${coloured.join('\n')}\n`)).toMatchFileSnapshot(`${name}.ansi`);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  // The command line and the question take a row each.
  expect(lines.length).toBeLessThanOrEqual(22);
}

const bySlots = {
  by: 'slots',
  weights: new Map(),
  thresholdPercent: 2,
  useEmptyMasters: false,
  options,
} as const;
const reshardOf = (topology: Topology, slots: number, sourceIds: 'all' | string[] = 'all') =>
  planReshard(topology, { sourceIds, targetId: idOf(2), slots, options });

describe.each([
  { masters: 3, topology: three, slots: 4000 },
  { masters: 30, topology: thirty, slots: 300 },
])('the plan for $masters masters', ({ topology, slots }) => {
  it('of a reshard', () => expectPlan(reshardOf(topology, slots), reshardOutput, topology));

  it('of a drain', () =>
    expectPlan(planDrain(topology, { nodeId: idOf(3), options }), drainOutput, topology));

  it('of a scale', () => {
    const [from, removed] = topology === three ? [four, [7]] : [thirty, [28, 29]];
    const request = { added: [], removedIds: removed.map(idOf), replicas: undefined, options };
    return expectPlan(planScale(from, request).plan, scaleOutput, from);
  });

  it('of a rebalance', () => {
    const uneven = topology === three ? three : sixtyPods({ weightOf: (pod) => 60 - pod });
    const weights = new Map(topology === three ? [[idOf(1), 2]] : []);
    return expectPlan(planRebalance(uneven, { ...bySlots, weights }, undefined), rebalanceOutput, uneven);
  });
});

it('names each of a few sources among many masters, and all masters on a tall terminal', () => {
  const few = reshardOf(thirty, 600, [3, 4, 5, 6, 7, 8].map(idOf));
  const text = screenOf(few, reshardOutput, thirty, terminalFor(thirty)).join('\n');
  expect([text.match(/ -\d+ +\d+-\d+$/gm)?.length, text.includes('23 unchanged')]).toEqual([6, true]);
  const tall = screenOf(reshardOf(thirty, 300), reshardOutput, thirty, {
    ...terminalFor(thirty),
    height: 50,
  });
  expect(tall.filter((line) => /^ {2}\w {2}checkout/.test(line))).toHaveLength(30);
});

it('marks a move that is too small for a cell of the map', () => {
  const lines = screenOf(reshardOf(three, 10, [idOf(1)]), reshardOutput, three, terminalFor(three));
  expect(lines.join('\n')).toMatch(/^ {2}then {2}\+A{20}B+C+\n +\+ some of its 256 slots move$/m);
});

it.each([
  ["redis-cli's command line", { dialect: {} }],
  ['a pipe with --quiet', { isTerminal: false }],
])('%s gets the table of sources, and one line on how the keys move', (_, differences) => {
  const session = { ...terminalFor(three), ...differences } as Session;
  const text = screenOf(reshardOf(three, 10, [idOf(1)]), reshardOutput, three, session).join('\n');
  expect(text).toMatch(/^Move 10 slots to \S+\n\n {2}from +slots\n.* 0-9\n\n.*MIGRATE\. Ends with BGSAVE\.$/);
});

it('names every node in a pipe with --verbose', () => {
  const verbose = { isTerminal: false, commandLog: {} } as Session;
  const drain = planDrain(thirty, { nodeId: idOf(3), options });
  const text = JSON.stringify(plain(preflightNotes(preflightOf(drain, thirty), true, verbose)));
  expect(text.match(/Memory of/g)).toHaveLength(29);
  expect(text).toMatch(/BGSAVE on (?:[\d.:]+, ){28}/);
});
