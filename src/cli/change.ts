/** Runs a command that changes a cluster: shows the plan, asks for confirmation and starts the operation. */

import { type Finished, type TribEvent, unchanged } from '../runtime/events.ts';
import type { OperationOptions } from '../runtime/options.ts';
import type { WaitForNodesOptions } from '../runtime/wait-for-nodes.ts';
import { Asker } from './ask.ts';
import { approvesAll } from './environment.ts';
import { play } from './play.ts';
import type { Session } from './session.ts';
import type { Output } from './views/output.ts';

/** Values of `changeFlags` and `guardFlags` in flags.ts. */
export interface ChangeFlags {
  readonly yes: boolean;
  readonly 'dry-run': boolean;
  readonly 'allow-eviction'?: boolean | undefined;
  readonly 'ignore-lagging-replicas'?: boolean | undefined;
  readonly 'replica-timeout'?: number | undefined;
  readonly 'max-load'?: number | undefined;
  readonly 'allow-data-loss'?: boolean | undefined;
  /** Seconds. */
  readonly 'wait-for-nodes'?: number | undefined;
  readonly plan?: string | undefined;
  /** Maximum time for nodes to discover each other and agree, in milliseconds. */
  readonly 'join-timeout'?: number | undefined;
}

export interface Change {
  readonly output: Output;
  /** The file that the plan was read from, if any. */
  readonly planOrigin?: string | undefined;
  readonly flags: ChangeFlags;
  /** Ends with a question mark. */
  readonly question: string;
  /** The question for scripts that answer through a pipe, with a trailing space. */
  readonly questionOnPipe?: string;
  /** The asker of earlier questions, if any: it has read some lines of the pipe. */
  readonly asker?: Asker;
}

/** The request of an operation throws this to end it with success, where redis-cli succeeds without a change. */
export class NothingToDo extends Error {
  readonly operation: Finished['operation'];

  /** `state`: a sentence. */
  constructor(operation: Finished['operation'], state: string) {
    super(state);
    this.operation = operation;
  }
}

/** Runs the operation that `begin` returns. Throws what the operation throws. */
export async function runChange(
  session: Session,
  { output, planOrigin, flags, question, questionOnPipe, asker = new Asker(session) }: Change,
  begin: (options: OperationOptions & WaitForNodesOptions) => AsyncGenerator<TribEvent, void>,
): Promise<void> {
  const onPipe = questionOnPipe ?? question.replace(/\?$/, ' (yes/no)? ');
  const approve = async (): Promise<boolean> => asker.confirm(asker.onTerminal ? question : onPipe, '--yes');
  await play(
    session,
    {
      output,
      planFile: flags.plan,
      dryRun: flags['dry-run'],
      planOrigin,
      approve: flags.yes || approvesAll(process.env) ? undefined : approve,
    },
    (options) =>
      unlessNothingToDo(
        begin({
          ...options,
          allowEviction: flags['allow-eviction'],
          ignoreLaggingReplicas: flags['ignore-lagging-replicas'],
          replicaTimeoutMs: flags['replica-timeout'],
          maxLoadPercent: flags['max-load'],
          allowDataLoss: flags['allow-data-loss'],
          dryRun: flags['dry-run'],
          waitForNodesMs: flags['wait-for-nodes'] && Math.round(flags['wait-for-nodes'] * 1000),
          ...(flags['join-timeout'] === undefined ? {} : { joinTimeoutMs: flags['join-timeout'] }),
        }),
      ),
  );
}

async function* unlessNothingToDo(events: AsyncGenerator<TribEvent, void>): AsyncGenerator<TribEvent, void> {
  try {
    yield* events;
  } catch (error) {
    if (!(error instanceof NothingToDo)) throw error;
    yield* unchanged(error.operation, error.message, 0);
  }
}
