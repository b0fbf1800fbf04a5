/**
 * The target of an atomic slot migration: runs the commands of the source without redirections or replies, and takes
 * the slots once the source has paused its clients and everything has arrived.
 * Source: Valkey 9 cluster_migrateslots.c, "TARGET".
 */
import type { Timer } from '../../../core/clock.ts';
import { request } from '../../../protocol/resp/encode.ts';
import { RequestParser } from '../../../protocol/resp/request-parser.ts';
import type { Client } from '../../clients/client.ts';
import { StreamSession } from '../../clients/connections/master-session.ts';
import type { Database } from '../../keyspace/database.ts';
import type { ClusteredNode } from '../node.ts';
import type { Job, JobState } from './job.ts';

const BUSY_RETRY_MS = 20;

export interface ImportEvents {
  /** False once the import has ended, or this node has become a replica. */
  mayGoOn(job: Job): boolean;
  /** The source has granted the slots: this node must claim them. */
  takeSlots(job: Job): void;
  ended(job: Job, state: JobState, message: string): void;
}

/** The next control message in each state, and the answer to it. */
const steps: Readonly<
  Record<string, { readonly from: JobState; readonly to: JobState; readonly answer?: string }>
> = {
  'snapshot-eof': { from: 'receiving-snapshot', to: 'waiting-for-paused', answer: 'REQUEST-PAUSE' },
  paused: { from: 'waiting-for-paused', to: 'failover-requested', answer: 'REQUEST-FAILOVER' },
  'failover-granted': { from: 'failover-requested', to: 'failover-granted' },
};

export class SlotImport {
  readonly job: Job;
  readonly #parts: ClusteredNode;
  readonly #source: Client;
  readonly #events: ImportEvents;
  readonly #session: StreamSession;
  readonly #parser = new RequestParser();
  #retry: Timer | undefined;

  /** `source` is the connection that has sent SYNCSLOTS ESTABLISH. */
  constructor(parts: ClusteredNode, job: Job, source: Client, events: ImportEvents) {
    this.#parts = parts;
    this.job = job;
    this.#source = source;
    this.#events = events;
    this.#session = new StreamSession(
      parts.databases[0] as Database,
      parts.acl.superuser,
      parts.clock.nowMs(),
    );
    this.#parser.fromMaster = true;
    this.#parser.maxBulkBytes = Number.POSITIVE_INFINITY;
    source.divert((bytes) => {
      source.lastInteractionMs = parts.clock.nowMs();
      job.acknowledgedMs = source.lastInteractionMs;
      this.#parser.feed(bytes);
      this.#run();
    });
    source.onClose(() =>
      this.#fail(
        'Connection lost to source. Check CLUSTER GETSLOTMIGRATIONS on the source node for more information.',
      ),
    );
  }

  /** Called every second. */
  tick(): void {
    if (this.job.state !== 'waiting-for-ack') this.#say('ACK');
  }

  close(): void {
    this.#retry?.cancel();
    this.#source.end();
  }

  #run(): void {
    const { clock, dispatch, scripts } = this.#parts;
    if (!this.#events.mayGoOn(this.job)) return;
    while (!this.job.hasEnded) {
      if (scripts.busy !== undefined) {
        this.#retry?.cancel();
        this.#retry = clock.after(BUSY_RETRY_MS, () => this.#run());
        return;
      }
      const argv = this.#parser.next();
      if (argv === undefined) break;
      if (isControl(argv)) {
        this.#obey((argv[2] as string).toLowerCase());
        continue;
      }
      dispatch.begin();
      const reply = dispatch.execute(this.#session, argv);
      dispatch.finish();
      if (typeof reply !== 'string' || !reply.startsWith('-')) continue;
      this.#fail(
        reply.startsWith('-OOM')
          ? 'Ran out of memory (OOM) during slot import'
          : 'Failed to process command during slot migration. Check logs for more information',
      );
    }
    if (this.#parser.error !== undefined) this.#fail(`Invalid data from the source: ${this.#parser.error}`);
  }

  #obey(word: string): void {
    const { job } = this;
    if (word === 'ack') {
      if (job.state === 'waiting-for-ack') job.state = 'receiving-snapshot';
      return;
    }
    if (word === 'capa') return;
    const step = steps[word];
    if (step?.from !== job.state) {
      this.#fail('Unexpected state machine transition');
      return;
    }
    job.state = step.to;
    // Valkey sends the writes after its snapshot for database 0, whatever the snapshot has selected last.
    if (word === 'snapshot-eof') this.#session.reset();
    if (step.answer === undefined) this.#events.takeSlots(job);
    else this.#say(step.answer);
  }

  #say(word: string): void {
    this.#source.write(request(['CLUSTER', 'SYNCSLOTS', word]));
  }

  #fail(message: string): void {
    if (!this.job.hasEnded) this.#events.ended(this.job, 'failed', message);
  }
}

function isControl([name = '', subcommand = '', word]: readonly string[]): boolean {
  return word !== undefined && name.toLowerCase() === 'cluster' && subcommand.toLowerCase() === 'syncslots';
}
