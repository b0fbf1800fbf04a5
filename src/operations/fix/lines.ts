/**
 * Output of `trib fix`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerFix*.
 */

import type { Session } from '../../cli/session.ts';
import { remedyLines } from '../../cli/views/check-lines.ts';
import type { Output } from '../../cli/views/output.ts';
import { movedText, startLines } from '../../cli/views/plan-lines.ts';
import { counted, notice } from '../../cli/views/terminal/text.ts';
import type { Step } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';
import { keyLines } from '../../transfer/keys-differ.ts';
import { slotReportLines } from '../check/lines.ts';

export const output: Output = {
  findings: 'repaired',
  pipe: {
    stepStarted,
    event: eventLines,
    finished: ({ outcome }, session, { findings }) =>
      outcome === 'done' ? remedyLines(findings, session) : [],
  },
  terminal: {
    preview: () => ({ heading: 'Repair the cluster', steps: 'always' }),
    ending(event) {
      const repaired = event.ok ? 'Repaired the cluster' : 'Repaired what was possible';
      return `${repaired}${event.slots > 0 ? `, moving ${movedText(event)}` : ''} in`;
    },
    event(event, session) {
      if (event.type !== 'keys-differ') return undefined;
      const { slot, keys, nodes } = event;
      const text = `Slot ${slot}: ${counted(keys.length, 'key')} ${keys.length === 1 ? 'has' : 'have'} different values on ${nodes.map(formatAddress).join(' and ')}. Nothing was overwritten:`;
      return [...notice('warning', text, session), ...keys.map((key) => `    ${key}`)];
    },
    showsRemaining: true,
  },
};

function stepStarted(step: Step, _: boolean, session: Session): string[] {
  if (step.kind === 'take-slots') {
    const name = formatAddress(step.node.address);
    return [...SlotSet.fromRanges(step.slots)].map((slot) =>
      session.paint('bold', `>>> Covering slot ${slot} with ${name}`),
    );
  }
  return startLines(step, session);
}

function eventLines(event: TribEvent, session: Session): string[] {
  const { paint } = session;
  switch (event.type) {
    case 'fixing':
      return [
        ...[...SlotSet.fromRanges(event.open)].map((slot) => `>>> Fixing open slot ${slot}`),
        ...(event.uncovered.length > 0 ? ['>>> Fixing slots coverage...'] : []),
        ...[...SlotSet.fromRanges(event.claimed)].map(
          (slot) => `>>> Fixing multiple owners for slot ${slot}...`,
        ),
      ].map((line) => paint('bold', line));
    case 'keys-differ':
      return differLines(event).map((line) => paint('red', line));
    case 'slots-examined':
      return slotReportLines(event, session);
    default:
      return [];
  }
}

function differLines({ slot, database, keys, nodes }: TribEvent & { type: 'keys-differ' }): string[] {
  const [served, other] = nodes.map(formatAddress);
  const place = database === 0 ? '' : ` of database ${database}`;
  return [
    `[ERR] Slot ${slot} was not repaired: ${keys.length} key(s)${place} have different values on ${served} and ${other}.`,
    ...keyLines(keys),
  ];
}
