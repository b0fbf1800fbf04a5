/** Draws the problems of a cluster in as much detail as their rows allow. */

import { adviceOf, rootFindings } from '../../cli/views/advice.ts';
import { markColours } from '../../cli/views/marks.ts';
import type { Finding } from '../../cluster/findings/finding.ts';
import { mergeLikeFindings } from '../../cluster/findings/like-findings.ts';
import { describeImpact } from '../../cluster/outages/impact.ts';
import { sumOf } from '../../core/collections.ts';
import { commandLine, plainText } from '../../core/render.ts';
import { linesOfText, type Text, wordsAndCommands } from '../../core/text.ts';
import type { WatchState } from './sampling/state.ts';
import { type Line, type Naming, type Piece, padEnd, rowsOf, wrap } from './text.ts';

const labelWidth = 9;
const maxLinesOfProblem = 2;

export interface Problems {
  /** With one row for each cause. */
  readonly rows: number;
  /** With the first remedy too. */
  readonly advisedRows: number;
  within(rows: number): Line[];
}

/** Shows the causes, and errors with their first remedy. */
export function problemsOf(
  { findings, topology, group }: WatchState,
  width: number,
  named: Naming,
  merges: boolean,
): Problems {
  // Only the state of a Sentinel's group has other findings than those of a cluster.
  const shown =
    merges && group === undefined ? mergeLikeFindings(topology, findings as readonly Finding[]) : findings;
  const causes = rootFindings(shown).map((finding) => {
    const { severity, message } = finding;
    const [remedy = ''] = severity === 'error' ? adviceOf(finding) : [];
    const label: Piece = [markColours[severity], padEnd(severity, labelWidth)];
    return { label, text: plainText(named(message)), remedy: remedyLines(named(remedy), width) };
  });
  const [first] = causes;
  if (first === undefined) return { rows: 0, advisedRows: 0, within: () => [] };
  const impact = group === undefined ? describeImpact(topology, findings) : undefined;
  const heightOf = (lines: readonly Line[]): number => sumOf(lines, (line) => rowsOf(line, width));
  const linesOf = (count: number, remedies: number, maxLines: number): Line[] => [
    [['dim', count < causes.length ? `problems: ${count} of ${causes.length}, see trib check` : 'problems']],
    ...(impact === undefined ? [] : entry(['red', padEnd('clients', labelWidth)], impact, width, maxLines)),
    ...causes
      .slice(0, count)
      .flatMap(({ label, text, remedy }, index) => [
        ...entry(label, text, width, maxLines),
        ...(index < remedies ? remedy : []),
      ]),
  ];
  const [headRows, remedyRows] = [linesOf(0, 0, 1).length, heightOf(first.remedy)];
  return {
    rows: headRows + causes.length,
    advisedRows: headRows + causes.length + remedyRows,
    within(rows) {
      const whole = linesOf(causes.length, causes.length, maxLinesOfProblem);
      if (heightOf(whole) <= rows) return whole;
      if (rows < headRows) return [];
      // Short of room, the first remedy matters more than the ends of the messages and the later causes.
      const left = rows - headRows;
      return left > remedyRows ? linesOf(left - remedyRows, 1, 1) : linesOf(left, 0, 1);
    },
  };
}

function entry(label: Piece, text: string, width: number, maxLines = Number.POSITIVE_INFINITY): Line[] {
  return wrap(text, width - labelWidth, maxLines).map((line, index) => [
    index === 0 ? label : padEnd('', labelWidth),
    line,
  ]);
}

/** A command has a line of its own, and is never cut or broken. */
function remedyLines(remedy: Text, width: number): Line[] {
  return linesOfText(remedy)
    .flatMap(wordsAndCommands)
    .flatMap((piece, index): Line[] => {
      if (typeof piece === 'object') return [[padEnd('', labelWidth), ['whole', commandLine(piece)]]];
      const words = plainText(piece).replace(/^[.,]/, '').trim();
      const label: Piece = ['dim', padEnd(index === 0 ? 'remedy' : '', labelWidth)];
      return words === '' ? [] : entry(label, words, width);
    });
}
