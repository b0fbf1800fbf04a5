/**
 * Watches nodes while a plan runs. Whoever has to notice a failure subscribes here to one question about one node. Each node is asked
 * at its own pace, so that a silent one delays no news of another, and subscribers share the requests that are under way.
 */

import { asFailure, ifFailed, NotNow } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import { peerOfLine } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import type { Timer } from '../core/real-time.ts';
import { say } from '../core/text.ts';
import type { TribEvent } from '../events/events.ts';
import { note } from '../events/events.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import { parseInfo } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { migrationLists } from '../protocol/text/server-replies.ts';
import type { SlotMigration } from '../protocol/text/slot-migrations.ts';
import { parseMigrations } from '../protocol/text/slot-migrations.ts';
import { fetchNodes } from '../survey/cluster-nodes.ts';

/** A node that hangs counts as unreachable. */
const viewWithinMs = 1000;
/** The system would repeat a lost SYN only after a second. A master serves again two seconds after its restart. */
const redialMs = 250;
const failFlagsEveryMs = 1000;

/** Undefined, or no lines, if the node does not answer. */
interface Answers {
  readonly process: { readonly runId: string | undefined } | undefined;
  /** CLUSTER NODES */
  readonly view: readonly NodeLine[];
  /** The atomic migrations of a Redis, and its INFO server. */
  readonly migrations: { readonly info: InfoFields; readonly tasks: readonly SlotMigration[] } | undefined;
}

interface Subscriber<Answer> {
  pauseMs(): number;
  /** While this is false, the node is not asked. */
  isDue?(): boolean;
  /** The next look waits for it. A TribError ends only this one. */
  saw(answer: Answer): void | Promise<void>;
}

export interface Watch {
  /** Looks at once, or joins the look that is under way. */
  look(): Promise<void>;
  stop(): void;
}

export class Observer {
  /** Its requests fail at once if a node is unreachable. */
  readonly pool: ClientPool;
  readonly #redialing: ClientPool;
  readonly #watches = new Set<Watch>();
  readonly #requests = new Map<string, Promise<unknown>>();
  readonly #absentIds = new Set<string>();

  constructor(pool: ClientPool) {
    this.pool = pool.withoutRetries();
    this.#redialing = pool.withoutRetries(redialMs);
  }

  readonly ask: { readonly [Question in keyof Answers]: (node: Peer) => Promise<Answers[Question]> } = {
    process: async (node) => {
      const client = (this.#absentIds.has(node.id) ? this.#redialing : this.pool).at(node);
      const answer = await client.pipeline([['PING']], { timeoutMs: 500, waitMs: 0 }).catch(asFailure);
      if (!Array.isArray(answer) && !(answer instanceof NotNow)) return void this.#absentIds.add(node.id);
      this.#absentIds.delete(node.id);
      return { runId: await client.runId() };
    },
    view: (node) => fetchNodes(this.pool.at(node), { timeoutMs: viewWithinMs }).catch(ifFailed([])),
    migrations: async (node) => {
      // A source may be busy with its fork, which must not hold up other questions.
      const [info, list] = await this.pool
        .at(node, 'restart')
        .pipeline([['INFO', 'server'], migrationLists.redis.command], { timeoutMs: 2000, waitMs: 0 })
        .catch(ifFailed([]));
      const tasks = parseMigrations('redis', Array.isArray(list) ? list : []);
      return info === undefined ? undefined : { info: parseInfo(String(info)), tasks };
    },
  };

  watch<Question extends keyof Answers>(
    node: Peer,
    question: Question,
    subscriber: Subscriber<Answers[Question]>,
  ): Watch {
    const key = `${question} ${node.id}`;
    const send = () => this.ask[question](node).finally(() => this.#requests.delete(key));
    const watch = this.#repeat(subscriber.pauseMs, async () => {
      if (subscriber.isDue?.() === false) return;
      const answer = (await this.#requests.getOrInsertComputed(key, send)) as Answers[Question];
      if (this.#watches.has(watch)) await subscriber.saw(answer);
    });
    return watch;
  }

  /**
   * A machine that fails closes no connection. So while a request is overdue, this asks the members in turn for their FAIL flags.
   * The directory reads them from the reply, and ends the wait where that is safe (client/liveness.ts).
   */
  watchFailFlags(members: readonly Peer[], emit: (event: TribEvent) => void): Watch {
    const { directory } = this.pool;
    const toldIds = new Set<string>();
    const tell = (lines: Answers['view']): void => {
      for (const line of lines.filter(({ id, flags }) => flags.includes('fail') && !toldIds.has(id))) {
        const address = this.pool.addressOf(peerOfLine(line));
        const { isOverdue, isDown } = directory.livenessAt(address);
        if (!isOverdue || isDown || !this.#watches.has(watch)) continue;
        toldIds.add(line.id);
        emit(
          note(say`Waiting: ${mention(address)} does not answer, and the cluster has marked it as failed.`),
        );
      }
    };
    let turn = 0;
    const watch = this.#repeat(
      () => failFlagsEveryMs,
      async () => {
        const member = directory.hasOverdueRequest && members[turn++ % members.length];
        if (member) void this.ask.view(member).then(tell);
      },
    );
    return watch;
  }

  close(): void {
    for (const watch of this.#watches) watch.stop();
    this.pool.close();
    this.#redialing.close();
  }

  #repeat(pauseMs: () => number, work: () => Promise<void>): Watch {
    let looking: Promise<void> | undefined;
    const schedule = (): Timer => this.pool.clock.after(pauseMs(), () => void watch.look());
    let timer = schedule();
    const watch: Watch = {
      look: async () => {
        timer.cancel();
        if (this.#watches.has(watch))
          looking ??= work()
            .catch(ifFailed(undefined))
            .finally(() => {
              looking = undefined;
              if (this.#watches.has(watch)) timer = schedule();
            });
        await looking;
      },
      stop: () => {
        timer.cancel();
        this.#watches.delete(watch);
      },
    };
    this.#watches.add(watch);
    return watch;
  }
}
