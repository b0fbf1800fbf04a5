/** Adapts the advice in events to its reader, and renders it as the strings that JSON and the library document. Pure. */

import type { Finding } from '../cluster/findings/finding.ts';
import { hintText, type Remedy } from '../core/advice.ts';
import { commandLine, type Reader, remediesFor, rendered, textFor } from '../core/render.ts';
import type { Text } from '../core/text.ts';
import type { Account, Comparison, Difference, Preflight, PreflightResult } from '../plan/reports.ts';
import type { GroupFinding } from '../sentinel/finding.ts';
import type { TribEvent } from './events.ts';

export interface ShownRemedy extends Pick<Remedy, 'alternative' | 'nodes'> {
  readonly action: NonNullable<Remedy['action']>;
  /** A sentence without its full stop. */
  readonly text: string;
  /** A command line. Words in upper case, such as HOST:PORT, are for the operator to fill in. */
  readonly command?: string;
  /** What is lost by it: "the keys of slots 0-5460". */
  readonly discards?: string;
}

export type ShownFinding<Kind = Finding> = Omit<Kind, 'message' | 'remedies' | 'cure' | 'several'> & {
  /** A sentence that names nodes by address. */
  readonly message: string;
  /** What to do, in this order. A symptom has none of its own. */
  readonly remedies?: readonly ShownRemedy[];
  /** The remedies, or those of its cause, as sentences with command lines between backquotes. */
  readonly cure?: string;
};

export interface RuleResult extends Pick<PreflightResult, 'outcome' | 'fact' | 'denied'> {
  /** Name of the rule: "room". */
  readonly rule: string;
  readonly message: string;
  /** A shorter message for terminals, which leaves out some of the nodes. */
  readonly summary?: string;
  /** What the operator can do about it. */
  readonly remedy?: string;
}

export type ShownPreflight = Omit<Preflight, 'results'> & { readonly results: readonly RuleResult[] };
export type ShownAccount = Omit<Account, 'doubt'> & { readonly doubt?: string };

export interface ShownDifference extends Omit<Difference, 'message'> {
  /** A sentence. */
  readonly message: string;
}

export interface ShownComparison {
  readonly differences: readonly ShownDifference[];
  /** Weak points of the layout itself: a sentence each. */
  readonly notes: readonly string[];
}

interface ShownFields {
  compared: ShownComparison;
  waiting: { readonly example: string; readonly waitsFor?: string };
  retrying: { readonly reason: string; readonly waitsFor?: string | undefined };
  checked: { readonly findings: readonly ShownFinding[] };
  'group-checked': { readonly findings: readonly ShownFinding<GroupFinding>[] };
  preflight: ShownPreflight;
  accounted: ShownAccount;
  note: { readonly message: string };
}

export type ShownEvent =
  | Exclude<TribEvent, { type: keyof ShownFields }>
  | {
      [Type in keyof ShownFields]: Omit<Extract<TribEvent, { type: Type }>, keyof ShownFields[Type]> &
        ShownFields[Type];
    }[keyof ShownFields];

/** Returns a finding or a result of the preflight with its advice adapted. */
export function adaptedFor<T extends Pick<Finding, 'remedies' | 'cure'> & { readonly message: Text }>(
  reader: Reader,
  value: T,
): T {
  const { message, remedies, cure } = value;
  return {
    ...value,
    message: textFor(reader, message),
    ...(remedies && { remedies: remediesFor(reader, remedies) }),
    ...(cure && { cure: remediesFor(reader, cure) }),
  };
}

export function eventFor(reader: Reader, event: TribEvent): TribEvent {
  switch (event.type) {
    case 'checked':
    case 'group-checked':
      return { ...event, findings: event.findings.map((one) => adaptedFor(reader, one)) } as TribEvent;
    case 'preflight':
      return { ...event, results: event.results.map((result) => adaptedFor(reader, result)) };
    case 'accounted':
      return event.doubt === undefined ? event : { ...event, doubt: textFor(reader, event.doubt) };
    case 'note':
      return adaptedFor(reader, event);
    default:
      return event;
  }
}

export function shownEvent(event: TribEvent): ShownEvent {
  switch (event.type) {
    case 'checked':
      return { ...event, findings: event.findings.map(shownFinding) };
    case 'group-checked':
      return { ...event, findings: event.findings.map(shownFinding) };
    case 'preflight':
      return { ...event, results: event.results.map(shownResult) };
    case 'accounted':
      return shownAccount(event);
    case 'compared':
      return { ...event, ...shownComparison(event) };
    case 'waiting': {
      const { waitsFor, ...rest } = event;
      return {
        ...rest,
        example: rendered(event.example),
        ...(waitsFor !== undefined && { waitsFor: rendered(waitsFor) }),
      };
    }
    case 'retrying': {
      const { waitsFor, ...rest } = event;
      return {
        ...rest,
        reason: rendered(event.reason),
        ...(waitsFor !== undefined && { waitsFor: rendered(waitsFor) }),
      };
    }
    case 'note': {
      const { unsaved: _, leavesSetting: __, ...shown } = event;
      return { ...shown, message: rendered(event.message) };
    }
    default:
      return event;
  }
}

export function shownComparison({ differences, notes }: Comparison): ShownComparison {
  return {
    differences: differences.map((one) => ({ ...one, message: rendered(one.message) })),
    notes: notes.map(rendered),
  };
}

export function shownFinding<Kind extends Pick<Finding, 'message' | 'remedies' | 'cure' | 'several'>>({
  remedies,
  cure,
  several: _,
  ...finding
}: Kind): ShownFinding<Kind> {
  return {
    ...finding,
    message: rendered(finding.message),
    ...(cure && { cure: rendered(hintText(cure, ' ')) }),
    ...(remedies && { remedies: remedies.map(shownRemedy) }),
  } as ShownFinding<Kind>;
}

function shownRemedy({
  action = 'inspect',
  text,
  command,
  discards,
  alternative,
  nodes,
}: Remedy): ShownRemedy {
  return {
    action,
    text: rendered(text),
    ...(command && { command: commandLine(command) }),
    ...(discards !== undefined && { discards: rendered(discards) }),
    ...(alternative && { alternative }),
    ...(nodes && { nodes }),
  };
}

export function shownResult({
  rule = '',
  remedies,
  summary,
  reason: _,
  brief: __,
  ...result
}: PreflightResult): RuleResult {
  const remedy = remedies && { remedy: rendered(hintText(remedies, ' ')) };
  return {
    rule,
    ...result,
    message: rendered(result.message),
    ...(summary && { summary: rendered(summary) }),
    ...remedy,
  };
}

export function shownAccount<T extends Account>({
  doubt,
  isPlain: _,
  ...account
}: T): Omit<T, 'doubt' | 'isPlain'> & Pick<ShownAccount, 'doubt'> {
  return { ...account, ...(doubt !== undefined && { doubt: rendered(doubt) }) };
}
