/** Surveys a cluster repeatedly while one of its nodes restarts. Follows nodes to new addresses by their IDs. */

import { asFailure } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { whyBehind } from '../../cluster/model/readiness.ts';
import {
  answeringNodes,
  type ClusterNode,
  hasAddress,
  nameOfNode,
  nodeById,
  replicasOf,
  type Topology,
} from '../../cluster/model/topology.ts';
import { type StepContext, type StepOutcome, uninterruptible } from '../../context/context.ts';
import { defaultRestartTimeoutMs } from '../../context/restart-options.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { type Attempt, defaultPauseMs } from '../../core/poll.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import { type AdvisedCommand, say, sentences, type Text } from '../../core/text.ts';
import { DataWait, type Limit, limitOf } from '../../data-wait/wait.ts';
import { workersIn } from '../../data-wait/workers.ts';
import { warning } from '../../events/events.ts';
import type { NodeRef } from '../../plan/plan.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import { allowanceIn } from '../../protocol/text/data-work.ts';
import { survey } from '../../survey/survey.ts';

/** Additional pause between two surveys, so that waiting does not load a large cluster. */
const pausePerNodeMs = 5;

/** Returns the reason to keep waiting, without a full stop. */
type Condition = (topology: Topology, elapsedMs: number) => Text | undefined;

export class Observer {
  #context: StepContext;
  readonly limit: Limit;
  readonly pool: ClientPool;
  readonly #id: string;
  #address: Address;
  /** A server answers nobody while it saves at its shutdown. */
  readonly #shutdownMs: number;
  /** The offset that a replica must reach: that of its master when it was first seen connected to it. */
  readonly #goals = new Map<string, number | undefined>();

  constructor({ id, address }: NodeRef, context: StepContext) {
    this.limit = limitOf(context.options.restartTimeoutMs, defaultRestartTimeoutMs);
    this.#shutdownMs = allowanceIn(nodeById(context.restarts.topology, id)?.view?.info ?? new Map());
    this.#id = id;
    this.#address = address;
    this.#context = context;
    this.pool = context.pool.withoutRetries();
  }

  /** Replaced by `ignoreInterrupts`. */
  get context(): StepContext {
    return this.#context;
  }

  get topology(): Topology {
    return this.#context.restarts.topology;
  }

  /** The node in the latest survey. Throws a TribError if it is no member. */
  get node(): ClusterNode {
    const node = nodeById(this.topology, this.#id);
    if (node === undefined) throw new TribError('failed', say`${mention(this.name)} has left the cluster.`);
    return node;
  }

  /** The last address at which the node answered. */
  get name(): string {
    return formatAddress(this.#address);
  }

  /** The command that explains the state of the cluster. */
  get checkCommand(): AdvisedCommand {
    return advice`trib check ${nameOfNode(answeringNodes(this.topology)[0] ?? this.node)}`;
  }

  /** From now on, the step is finished even if the operator interrupts. */
  ignoreInterrupts(): void {
    this.#context = uninterruptible(this.#context);
  }

  warn(message: Text): void {
    this.#context.emit(warning(message));
  }

  /** Begins a wait that lasts while the node, one of its replicas, or any node that lacks its data advances. */
  beginWait(): DataWait {
    return new DataWait(this.#context, this.limit, () => {
      const { topology } = this;
      const node = { id: this.#id, address: this.#address };
      const master = nodeById(topology, nodeById(topology, node.id)?.masterId ?? '');
      const replicas = replicasOf(topology, node.id).map((replica) => ({ node: replica, master: node }));
      return [{ node, master, blocksMs: this.#shutdownMs }, ...replicas, ...workersIn(topology)];
    });
  }

  /** Surveys until the condition holds. Throws a TribError ("timeout") that begins with `failure`, or Interrupted. */
  async until(condition: Condition, failure: Text, hint = ''): Promise<void> {
    const wait = this.beginWait();
    const whyNot = async ({ elapsedMs }: Attempt): Promise<Text | undefined> => {
      const reason = (await this.#survey()) ?? condition(this.topology, elapsedMs);
      return reason && wait.show(reason);
    };
    const giveUp = (reason: Text) =>
      new TribError('timeout', say`${failure}: ${reason}.`, {
        hint: sentences(hint, say`See ${this.checkCommand}. To wait longer, raise --restart-timeout.`),
      });
    await wait.until(
      giveUp,
      whyNot,
      (pauses) => defaultPauseMs(pauses, 0) + this.topology.nodes.length * pausePerNodeMs,
    );
  }

  /** Undefined for a master, and for a replica that has caught up. */
  whyBehind(replica: ClusterNode): Text | undefined {
    const { view, masterId } = replica;
    if (masterId === undefined) return undefined;
    const pair = `${view?.runId} ${masterId}`;
    if (view?.masterLinkUp !== true) this.#goals.delete(pair);
    else if (this.#goals.get(pair) === undefined)
      this.#goals.set(pair, nodeById(this.topology, masterId)?.view?.replication.offset);
    const reason = whyBehind(view, masterId, this.#goals.get(pair));
    return reason && say`${mention(replica)} is not in sync: ${reason}`;
  }

  /** Returns the reason if the cluster cannot be surveyed. */
  async #survey(): Promise<Text | undefined> {
    const known = this.topology;
    // The first seed comes late, since it may be the name of a service that leads to any node.
    const others = known.nodes.filter((node) => node.id !== this.#id && hasAddress(node)).reverse();
    const seeds = [...others.map(({ address }) => address), this.#address];
    try {
      const found = await survey(this.pool, seeds, { settings: true, migrations: true, reportDenied: true });
      if (found.nodes.every(({ id }) => nodeById(known, id) === undefined))
        return say`${mention(found.seed)} is not a node of this cluster any more`;
      this.#context.restarts.topology = found;
      const node = nodeById(found, this.#id);
      if (node?.view !== undefined) this.#address = node.address;
      return undefined;
    } catch (error) {
      return withoutFullStop(asFailure(error).text);
    }
  }
}

/** Runs a step about one node, unless the operator has removed that node since the plan was made. */
export async function observing(
  node: NodeRef,
  context: StepContext,
  work: (observer: Observer) => Promise<StepOutcome>,
): Promise<StepOutcome> {
  const observer = new Observer(node, context);
  try {
    if (nodeById(observer.topology, node.id) !== undefined) return await work(observer);
    observer.context.options.pendingRestarts?.remove(node.id);
    observer.warn(
      say`${mention(observer.name)} (${node.id.slice(0, 8)}) has left the cluster, so its step is skipped.`,
    );
    return 'already';
  } finally {
    observer.pool.close();
  }
}
