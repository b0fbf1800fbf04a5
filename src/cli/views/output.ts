/** Defines views, and what an operation tells them about its output. Every field of that has a default. */

import type { Finding } from '../../cluster/findings/finding.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import type { Text } from '../../core/text.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import type { Session } from '../session.ts';
import type { Column } from './terminal/columns.ts';

export interface View {
  /** Fields of the JSON document that are printed after a failure too. */
  readonly reports?: object | undefined;
  show(event: TribEvent): void;
  /** Completes the current line, before a question and after the last event or an error. */
  pause(): void;
}

export interface Output<P extends Plan = Plan> {
  readonly pipe?: PipeOutput;
  readonly terminal?: TerminalOutput<P>;
  /** Only the first few events of these types are shown. Each function sums up the rest in one warning. */
  readonly summaries?: { readonly [Type in TribEvent['type']]?: (events: readonly EventOf<Type>[]) => Text };
  /** What the findings of a check are to the operation: its result, the faults to repair, or not worth showing. */
  readonly findings?: 'result' | 'repaired' | 'hidden';
  /** Everything that a pipe gets is the result, so --quiet leaves it as it is. */
  readonly isAllResult?: boolean;
  /** --json has the numbers of moved slots and keys even if the plan moves nothing. */
  readonly countsMoves?: boolean;
  /** The variables with which redis-cli skips its questions do not apply; only --yes does. */
  readonly alwaysAsks?: boolean;
  /** Chooses the steps that the plan lists. Default: all. */
  readonly listedSteps?: (plan: Plan, topology: Topology) => readonly Step[];
  /** By default the texts are those for moving slots. */
  readonly stop?: StopTexts | undefined;
}

/** What an operation says if it ends early. */
export interface StopTexts {
  /** `stopping` and `stopped` apply from this event on. */
  readonly from?: TribEvent['type'];
  /** After the first signal. */
  readonly stopping: string;
  /** After the second signal, which ends the process at once. */
  readonly stopped: Text;
  /** Further arguments for the command that continues the plan. */
  readonly resumeWords?: readonly string[];
  /** For an operation that is continued by repeating its command. Its refusals say themselves whether that helps. */
  readonly repeat?: { readonly whatIsLeft: string; how(plan: Plan): string };
}

export type EventOf<Type extends TribEvent['type']> = Extract<TribEvent, { type: Type }>;

/** The lines for events, by their type. Undefined: the default lines. */
export type EventLines = {
  readonly [Type in TribEvent['type']]?: (event: EventOf<Type>, session: Session) => Text[] | undefined;
};

/** The plan as it is listed. */
export function listedPlan({ plan, topology }: EventOf<'planned'>, { listedSteps }: Output): Plan {
  return listedSteps === undefined ? plan : { ...plan, steps: listedSteps(plan, topology) };
}

export function linesFor(event: TribEvent, on: EventLines | undefined, session: Session): Text[] | undefined {
  // The compiler cannot tell that the event fits the function of its own type.
  return on?.[event.type]?.(event as never, session);
}

/** Lines for pipes have no colours. */
export interface PipeOutput {
  /** Undefined: the list of steps. */
  planned?(plan: Plan, topology: Topology): Text[] | undefined;
  /** `first`: no step of this kind has started before. Undefined: the default line. */
  stepStarted?(step: Step, first: boolean): Text[] | undefined;
  finished?(event: Finished, seen: Seen, session: Session): Text[];
  /** The last line of a success, after "[OK]". */
  readonly success?: string;
  /** Creates a formatter that returns the text to append to the current line after an event. */
  progress?(): (event: TribEvent) => string;
  readonly on?: EventLines;
  /** The check before the operation lists no nodes. */
  readonly checksQuietly?: boolean;
}

/** The numbers of replies so far, the findings of the last check, and the last plan. */
interface Seen {
  readonly replies: { readonly ok: number; readonly failed: number };
  readonly findings: readonly Finding[];
  readonly planned: EventOf<'planned'> | undefined;
}

interface TerminalOutput<P extends Plan> {
  preview?(plan: P, topology: Topology): Preview;
  /** The last line, up to the duration: "Created the cluster in". */
  ending?(event: Finished, steps: readonly Step[], settled?: Settled): Text | undefined;
  readonly on?: EventLines;
  /** Ends with the problems that the last check found. */
  readonly showsRemaining?: boolean;
}

export type Settled = EventOf<'keys-settled'>;

/** A plan as a terminal shows it before asking for confirmation. */
export interface Preview {
  readonly heading: Text;
  /** Lists the steps. With "if-several", a single step replaces the heading. */
  readonly steps?: 'always' | 'if-several';
  readonly table?: readonly Column[];
  /** Replaces the heading and the table, except for redis-cli's command lines and for a pipe with --quiet. */
  readonly beforeAndAfter?: {
    /** `slots` are those that move, with their keys: "100 slots with 7 keys (about 1 kB)". */
    heading(slots: string): Text;
    /** What the plan does besides its moves, as sentences. */
    readonly changes?: readonly Text[];
    readonly details?: readonly MasterColumn[];
  };
  readonly warnings?: readonly Text[];
  readonly notes?: readonly Text[];
}

/** A column of a table in which a row stands for one master or several. */
export interface MasterColumn extends Omit<Column, 'cells'> {
  cellOf(masterIds: readonly string[]): string;
}
