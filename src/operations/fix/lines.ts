/**
 * Output of `trib fix`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerFix*.
 */

import { remedyLines } from '../../cli/views/check-lines.ts';
import { shortenLists } from '../../cli/views/long-lists.ts';
import type { EventOf, Output } from '../../cli/views/output.ts';
import { movedText } from '../../cli/views/plan-lines.ts';
import { notice } from '../../cli/views/terminal/text.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { keyLines } from '../../core/key-lines.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import type { Step } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { slotReportLines } from '../check/lines.ts';

export const output: Output = {
  findings: 'repaired',
  summaries: { 'keys-differ': furtherConflicts },
  pipe: {
    stepStarted,
    on: { fixing: fixingLines, 'keys-differ': differLines, 'slots-examined': slotReportLines },
    finished: ({ outcome }, { findings }) => (outcome === 'done' ? remedyLines(findings) : []),
  },
  terminal: {
    preview(_, { nodes: [node, other] }) {
      if (node?.slotCount !== 0 || other !== undefined)
        return { heading: 'Repair the cluster', steps: 'always' };
      return {
        heading: say`Make ${mention(node)} a cluster of one node`,
        steps: 'always',
        notes: [
          'It is in no cluster yet. For a cluster of several nodes, use trib create or trib add-node instead.',
        ],
      };
    },
    ending(event, steps) {
      if (steps.length === 0)
        return `${event.ok ? 'There was nothing to repair' : 'Nothing could be repaired'}; checked in`;
      const repaired = event.ok ? 'Repaired the cluster' : 'Repaired what was possible';
      return `${repaired}${event.slots > 0 ? `, moving ${movedText(event)}` : ''} in`;
    },
    on: {
      'keys-differ'({ slot, keys, nodes }, session) {
        const text = say`Slot ${slot}: ${counted(keys.length, 'key')} ${keys.length === 1 ? 'has' : 'have'} different values on ${joinText(nodes.map(mention), ' and ')}. Nothing was overwritten:`;
        return notice('warning', shortenLists(joinText([text, ...keyLines(keys)]), session.width), session);
      },
    },
    showsRemaining: true,
  },
};

function stepStarted(step: Step): string[] | undefined {
  if (step.kind !== 'take-slots') return undefined;
  const name = formatAddress(step.node.address);
  return [...SlotSet.fromRanges(step.slots)].map((slot) => `>>> Covering slot ${slot} with ${name}`);
}

function fixingLines({ open, uncovered, claimed }: EventOf<'fixing'>): string[] {
  return [
    ...[...SlotSet.fromRanges(open)].map((slot) => `>>> Fixing open slot ${slot}`),
    ...(uncovered.length > 0 ? ['>>> Fixing slots coverage...'] : []),
    ...[...SlotSet.fromRanges(claimed)].map((slot) => `>>> Fixing multiple owners for slot ${slot}...`),
  ];
}

function furtherConflicts(events: readonly EventOf<'keys-differ'>[]): string {
  const keys = sumOf(events, (event) => event.keys.length);
  const slots = new Set(events.map(({ slot }) => slot)).size;
  return `${counted(keys, 'more key')} in ${counted(slots, 'slot')} ${keys === 1 ? 'has' : 'have'} different values on two nodes. Nothing was overwritten. To list all keys, add --json.`;
}

function differLines({ slot, database, keys, nodes }: EventOf<'keys-differ'>): Text[] {
  const holders = joinText(nodes.map(mention), ' and ');
  const place = database === 0 ? '' : ` of database ${database}`;
  return [
    say`[ERR] Slot ${slot} was not repaired: ${counted(keys.length, 'key')}${place} ${keys.length === 1 ? 'has' : 'have'} different values on ${holders}.`,
    ...keyLines(keys),
  ];
}
