/** Follows the events of an operation, and gives the result or the error of a program that awaits it. Pure. */

import type { Topology } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { RunOutcome } from '../engine/outcome/outcome.ts';
import { reasonOfShortfall, wordsOfShortfall } from '../engine/outcome/shortfall.ts';
import type { Finished, TribEvent } from '../events/events.ts';
import { type ShownEvent, shownEvent } from '../events/shown-events.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { Findings } from './findings.ts';
import { withOptionHints } from './option-hints.ts';

/** The "finished" event of an awaited operation, with its warnings and what it has found. */
export type Result<Found = unknown> = Finished & { readonly warnings: readonly string[] } & Found;

export class ResultCollector<Found> {
  readonly #findings: Findings<Found>;
  readonly #outcome = new RunOutcome();
  readonly #kept: ShownEvent[] = [];
  readonly #warnings: string[] = [];
  #firstRefusal: Text | undefined;
  #acceptances = 0;
  #topology: Topology | undefined;
  #finished: Finished | undefined;

  constructor(findings: Findings<Found>) {
    this.#findings = findings;
  }

  /**
   * Records the event, and returns it in the form that a program gets. In a loop, listed keys are not kept, because
   * there may be more than memory holds.
   */
  saw(event: TribEvent, isIterated: boolean): ShownEvent {
    const shown = shownEvent(event);
    this.#outcome.saw(event);
    if (this.#findings.types.includes(event.type) && !(isIterated && event.type === 'keys-listed'))
      this.#kept.push(shown);
    if (shown.type === 'note' && shown.severity === 'warning') this.#warnings.push(shown.message);
    if (event.type === 'replied' && !event.ok)
      this.#firstRefusal ??= say`${mention(event.node)}: ${String(event.reply)}`;
    if (event.type === 'replied' && event.ok) this.#acceptances++;
    if ('topology' in event) this.#topology = event.topology;
    if (event.type === 'finished') this.#finished = event;
    return shown;
  }

  /** Throws a TribError if the run was interrupted, or if it is a change that has not succeeded. */
  result(isDryRun: boolean): Result<Found> {
    const finished = this.#finished;
    if (finished === undefined || finished.outcome === 'interrupted')
      throw this.#completed(new TribError('interrupted', 'The operation was interrupted before its end.'));
    // For `call`, only the last event shows whether its command changes something.
    const isChange = !isDryRun && (!this.#findings.onlyLooks || finished.changed === true);
    if (isChange && finished.outcome === 'done' && !finished.ok) throw this.#completed(this.#shortfall());
    return { ...finished, warnings: this.#warnings, ...this.#findings.of(this.#kept) };
  }

  #shortfall(): TribError {
    const { observed } = this.#outcome;
    const { message, hint } = wordsOfShortfall(
      observed,
      this.#topology ? seedsOf(this.#topology) : 'HOST:PORT',
    );
    const { size } = observed.keyNames;
    const keys = size > 0 ? `${counted(size, 'key')} could not be written.` : undefined;
    const detail = this.#firstRefusal ?? keys ?? this.#warnings.at(-1) ?? [];
    const isPartCall = this.#finished?.operation === 'call' && this.#acceptances > 0;
    const executed = counted(this.#acceptances, 'node has', 'nodes have');
    return new TribError('failed', joinText([message, detail].flat()), {
      reason: reasonOfShortfall(observed),
      // A command such as INCR must not run twice.
      hint: isPartCall ? `${executed} executed the command, and would do so again if you repeat it.` : hint,
    });
  }

  #completed(error: TribError): unknown {
    const end = this.#outcome.endBy(error);
    const { changed = end.changed, data = end.data } = this.#finished ?? {};
    return withOptionHints(error.after({ ...end, changed, data }));
  }
}
