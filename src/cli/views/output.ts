/** Defines what an operation tells the views about its output. Every field has a default. */

import type { Finding } from '../../cluster/finding.ts';
import type { Topology } from '../../cluster/topology.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import type { Finished, TribEvent } from '../../runtime/events.ts';
import type { Session } from '../session.ts';
import type { Column } from './terminal/columns.ts';

export interface Output<P extends Plan = Plan> {
  readonly pipe?: PipeOutput;
  readonly terminal?: TerminalOutput<P>;
  /** What the findings of a check are to the operation: its result, the faults to repair, or not worth showing. */
  readonly findings?: 'result' | 'repaired' | 'hidden';
  /** --json has the numbers of moved slots and keys even if the plan moves nothing. */
  readonly countsMoves?: boolean;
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
  readonly stopped: string;
  /** Further arguments for the command that continues the plan. */
  readonly resumeWords?: readonly string[];
  /** For an operation that is continued by repeating its command. Its refusals say themselves whether that helps. */
  readonly repeat?: { readonly whatIsLeft: string; how(plan: Plan): string };
}

export interface PipeOutput {
  planned?(plan: Plan, topology: Topology, session: Session): string[];
  /** `first`: no step of this kind has started before. */
  stepStarted?(step: Step, first: boolean, session: Session): string[];
  finished?(event: Finished, session: Session, seen: Seen): string[];
  replied?(event: TribEvent & { type: 'replied' }, session: Session): string[];
  /** Creates a formatter that returns the text to append to the current line after an event. */
  progress?(): (event: TribEvent) => string;
  event?(event: TribEvent, session: Session): string[];
  /** The check before the operation lists no nodes. */
  readonly checksQuietly?: boolean;
}

/** The numbers of replies so far, and the findings of the last check. */
interface Seen {
  readonly replies: { readonly ok: number; readonly failed: number };
  readonly findings: readonly Finding[];
}

interface TerminalOutput<P extends Plan> {
  preview?(plan: P, topology: Topology): Preview;
  /** The last line, up to the duration: "Created the cluster in". */
  ending?(event: Finished, steps: readonly Step[], settled?: Settled): string | undefined;
  /** Returns undefined for the default lines. */
  event?(event: TribEvent, session: Session): string[] | undefined;
  /** Ends with the problems that the last check found. */
  readonly showsRemaining?: boolean;
}

export type Settled = TribEvent & { type: 'keys-settled' };

/** A plan as a terminal shows it before asking for confirmation. */
export interface Preview {
  readonly heading: string;
  /** Lists the steps. With "if-several", a single step replaces the heading. */
  readonly steps?: 'always' | 'if-several';
  readonly table?: readonly Column[];
  readonly warnings?: readonly string[];
  readonly notes?: readonly string[];
}
