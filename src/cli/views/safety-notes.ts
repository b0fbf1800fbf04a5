/** Words the cost and the preflight of a plan. Terminals get shorter lists of nodes than pipes. */

import { hintText } from '../../core/advice.ts';
import { byteCount } from '../../core/byte-count.ts';
import { compareTexts } from '../../core/compare-texts.ts';
import { counted } from '../../core/counted.ts';
import { roughly, roughRange } from '../../core/duration.ts';
import { span } from '../../core/short-list.ts';
import { say, sentences, type Text } from '../../core/text.ts';
import { note, type TribEvent, warning } from '../../events/events.ts';
import type { Cost, DeniedCheck, MemoryEstimate, PreflightResult } from '../../plan/reports.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { Session } from '../session.ts';
import type { EventOf } from './output.ts';

/** Above this share of its limit, the memory of a node is worth a note. */
const tightShare = 0.8;
const maxMemoryNotes = 4;
const shortestShownMs = 10_000;
/** The load of the machines during the move is unknown, so an estimate can be off by this factor. */
const spread = 1.7;

export function costNotes(cost: Cost | undefined): TribEvent[] {
  const text = costText(cost);
  return text === undefined ? [] : [note(text)];
}

function costText(cost: Cost | undefined): string | undefined {
  if (cost === undefined || cost.keys === 0) return undefined;
  return `The plan ${cost.of === 'move' ? 'moves' : 'copies'} ${keysOf(cost)}${timeOf(cost)}.`;
}

export function keysOf({ keys, bytes }: Cost): string {
  return `${counted(keys, 'key')} (about ${byteCount(bytes)})`;
}

/** The result ends a sentence, and is empty for a plan that is quick. */
export function timeOf(cost: Cost | undefined): string {
  if (cost === undefined || cost.durationMs < shortestShownMs) return '';
  if (cost.isPaced === true) return ` in roughly ${roughly(cost.durationMs)}`;
  return ` in ${roughRange(cost.durationMs / spread, cost.durationMs * spread)}`;
}

/** Shows the memory of nodes with a limit in a dry run, and otherwise if it is tight. Refusals are errors. `cost` begins the first line. */
export function preflightNotes(
  { results, memory }: Omit<EventOf<'preflight'>, 'type'>,
  isDry: boolean,
  session: Pick<Session, 'isTerminal' | 'commandLog'> = { isTerminal: false },
  cost?: Cost,
): TribEvent[] {
  const { isTerminal } = session;
  // Routine notes share a line above the others, so that a warning stands out. --verbose has them in full.
  const joined = session.commandLog === undefined ? results.filter(({ brief }) => brief !== undefined) : [];
  const line = [costText(cost), ...joined.map(({ brief }) => brief)].filter(Boolean).join(' ');
  const own = results.filter((result) => !joined.includes(result));
  const limited = memory.filter((node) => node.limitBytes !== null && (isDry || shareOf(node) > tightShare));
  const isLong = isTerminal && limited.length > maxMemoryNotes;
  return [
    ...(line === '' ? [] : [note(line)]),
    ...(isLong
      ? memorySummary(limited)
      : limited.toSorted((a, b) => compareTexts(a.node, b.node)).map(memoryText)
    ).map(note),
    ...denialNotes(results.flatMap(({ denied }) => denied ?? [])),
    ...objectionNotes(
      own.filter(({ outcome, denied }) => outcome !== 'passed' && outcome !== 'refused' && !denied),
      isTerminal,
    ),
  ];
}

/** One warning for all checks that denied commands have prevented. */
function denialNotes(denials: readonly DeniedCheck[]): TribEvent[] {
  if (denials.length === 0) return [];
  const all = (field: keyof DeniedCheck): string[] => [
    ...new Set(denials.flatMap((denial) => denial[field] ?? [])),
  ];
  const nodes = all('node').sort();
  const where = nodes.length > 2 ? counted(nodes.length, 'node') : nodes.join(' or ');
  const either = new Intl.ListFormat('en-GB', { type: 'disjunction' });
  const text = `trib may not run ${either.format(all('command'))} on ${where}, so it cannot check ${either.format(all('subject'))}.`;
  return [warning([text, ...all('assumption')].join(' '))];
}

/** A fact that is unknown on several nodes is shown for one only. */
function objectionNotes(results: readonly PreflightResult[], isTerminal: boolean): TribEvent[] {
  return results.flatMap((result) => {
    const { rule, fact, outcome, message, summary = message, remedies } = result;
    const [first, ...others] =
      fact === undefined ? [result] : results.filter((other) => other.rule === rule && other.fact === fact);
    if (first !== result) return [];
    const more = others.length === 0 ? '' : ` The same holds for ${counted(others.length, 'more node')}.`;
    return (outcome === 'note' ? note : warning)(
      sentences(say`${isTerminal ? summary : message}${more}`, hintText(remedies, ' ')),
    );
  });
}

/** The share of its limit that a node uses after the plan. */
function shareOf({ usedBytes, estimatedBytes, limitBytes }: MemoryEstimate): number {
  return limitBytes === null ? 0 : (estimatedBytes ?? usedBytes) / limitBytes;
}

/** The fullest node, and the range of the others. */
function memorySummary(nodes: readonly MemoryEstimate[]): Text[] {
  const [fullest, ...others] = nodes.toSorted((a, b) => shareOf(b) - shareOf(a));
  if (fullest === undefined) return [];
  const range = span(others.map(shareOf), (share) => `${Math.round(100 * share)}%`);
  const bound = others.some(({ estimatedBytes }) => estimatedBytes === null) ? 'at least ' : '';
  return [
    say`${memoryText(fullest)} ${counted(others.length, 'more node')} will use ${bound}${range} of their limit.`,
  ];
}

function memoryText({ node, usedBytes, estimatedBytes, limitBytes }: MemoryEstimate): Text {
  const after = estimatedBytes === null ? '' : `, about ${byteCount(estimatedBytes)} afterwards`;
  return say`Memory of ${mention(node)}: ${byteCount(usedBytes)} now${after}, limit ${byteCount(limitBytes ?? 0)}.`;
}
