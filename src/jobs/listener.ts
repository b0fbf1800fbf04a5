/**
 * Announces a running job to its cluster: subscribes to a Pub/Sub channel on every master and answers questions
 * there. Runs in the background and never fails. If the user may not access the channel, the job stays unannounced.
 */
import { ifFailed, isTemporary } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { Subscription } from '../client/subscription.ts';
import type { Timer } from '../core/clock.ts';
import { type Answer, encodeMessage, jobsChannel, parseQuestion, type Question } from './messages.ts';

const timeoutMs = 5000;
/** Pause before an unreachable node is tried again. */
const retryMs = 1000;
/** The same question arrives from every master; remember this many answered ones. */
const maxRemembered = 100;

export class JobListener {
  readonly #pool: ClientPool;
  readonly #answer: (question: Question) => Answer;
  readonly #subscriptions = new Map<string, Subscription>();
  readonly #timers = new Set<Timer>();
  readonly #answered = new Set<string>();
  #closed = false;

  constructor(pool: ClientPool, answer: (question: Question) => Answer) {
    this.#pool = pool;
    this.#answer = answer;
  }

  /** Resolves after the first attempt on every node. */
  async listen(nodes: readonly Peer[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.#listenAt(node)));
  }

  close(): void {
    this.#closed = true;
    for (const timer of this.#timers) timer.cancel();
    for (const subscription of this.#subscriptions.values()) subscription.close();
  }

  async #listenAt(node: Peer): Promise<void> {
    const client = this.#pool.at(node, 'jobs');
    // MIGRATE needs the last connections of a node; the other masters announce the job too.
    if (this.#closed || !client.allowance.take(client)) return;
    try {
      const subscription = await Subscription.open(client, {
        clock: this.#pool.clock,
        channel: jobsChannel,
        timeoutMs,
        onMessage: (message) => this.#onQuestion(node, String(message)),
        onLost: () => this.#listenLater(node),
      });
      this.#subscriptions.set(node.id, subscription);
      if (this.#closed) subscription.close();
    } catch (error) {
      // Other errors, such as a missing permission, are permanent.
      if (isTemporary(error)) this.#listenLater(node);
    }
  }

  #listenLater(node: Peer): void {
    if (this.#closed) return;
    const timer = this.#pool.clock.after(retryMs, () => {
      this.#timers.delete(timer);
      void this.#listenAt(node);
    });
    this.#timers.add(timer);
  }

  #onQuestion(node: Peer, text: string): void {
    const question = parseQuestion(text);
    if (question === undefined || this.#closed || this.#answered.has(question.answerTo)) return;
    this.#answered.add(question.answerTo);
    const [oldest = ''] = this.#answered;
    if (this.#answered.size > maxRemembered) this.#answered.delete(oldest);
    const command = ['PUBLISH', question.answerTo, encodeMessage(this.#answer(question))];
    this.#pool.at(node).call(command, { timeoutMs }).catch(ifFailed(null));
  }
}
