/**
 * The source of an atomic slot migration: connects to the target, sends the keys and all later writes, pauses the
 * writes of clients once the target has caught up, and lets it take the slots.
 * Source: Valkey 9 cluster_migrateslots.c, "SOURCE".
 */
import type { Socket } from 'node:net';
import { tlsErrorText } from '../../../client/tls.ts';
import { nextTurn } from '../../../core/real-time.ts';
import { request } from '../../../protocol/resp/encode.ts';
import { RequestParser } from '../../../protocol/resp/request-parser.ts';
import type { ClientLimits, Limited } from '../../clients/connections/limits.ts';
import { REPLICA_TARGET } from '../../commands/dispatch/write-stream.ts';
import { keysOf } from '../../commands/table/keys.ts';
import { slotOf } from '../../keyspace/slot-of.ts';
import type { MasterAddress } from '../../replication/failover.ts';
import type { ClusteredNode } from '../node.ts';
import type { Job, JobState } from './job.ts';
import { SlotSender } from './slot-sender.ts';

/** Time for one step of the snapshot, so that clients are served in between. */
const STEP_MS = 3;
/** While the target reads more slowly than this, the snapshot waits. */
const MAX_UNSENT_BYTES = 1024 * 1024;
const BUSY_RETRY_MS = 10;
const LF = 10;

export interface ExportEvents {
  /** False while DEBUG SLOTMIGRATION PREVENT-PAUSE holds migrations. */
  mayPause(): boolean;
  /** Writes of clients must stop until the migration has ended. */
  pause(): void;
  /** True while writes are still paused for this migration. */
  isPaused(): boolean;
  ended(job: Job, state: JobState, message: string): void;
}

export class SlotExport implements Limited {
  /** The limit of replicas applies, which receive the same commands. */
  readonly kind = 'replica';
  softLimitSinceMs = 0;
  readonly job: Job;
  readonly #parts: ClusteredNode;
  readonly #events: ExportEvents;
  readonly #limits: ClientLimits;
  readonly #socket: Socket;
  readonly #parser = new RequestParser();
  readonly #sender: SlotSender;
  #unsubscribe: (() => void) | undefined;
  /** Handles the replies to AUTH and ESTABLISH, in order. */
  readonly #expected: ((line: string) => void)[] = [];
  #line = '';
  #selectedDb = -1;
  #unsent = '';
  #closed = false;

  constructor(
    parts: ClusteredNode,
    job: Job,
    target: MasterAddress,
    events: ExportEvents,
    limits: ClientLimits,
  ) {
    this.#parts = parts;
    this.job = job;
    this.#events = events;
    this.#limits = limits;
    this.#sender = new SlotSender(parts.databases, job.slots, (dbIndex, argv) =>
      this.#command(dbIndex, argv),
    );
    this.#parser.maxBulkBytes = Number.POSITIVE_INFINITY;
    const from = parts.config.text('bind-source-addr');
    const { socket, readyEvent } = parts.tls.dial('replication', { ...target, from });
    this.#socket = socket;
    let reason =
      'Connection lost to target. Check CLUSTER GETSLOTMIGRATIONS on the target node for more information.';
    socket.on(readyEvent, () => this.#connected());
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('drain', () => this.#drained());
    socket.on('error', (error) => {
      if (job.state === 'connecting') reason = `Unable to connect to target node: ${tlsErrorText(error)}`;
    });
    socket.on('close', () => {
      // The target may have taken the slots: wait for its claim, or for the end of the pause.
      if (job.state !== 'failover-granted') this.#fail(reason);
    });
  }

  get pendingBytes(): number {
    return this.#unsent.length + this.#socket.writableLength;
  }

  /** Called every second. */
  tick(): void {
    this.#checkLimit();
    const { state } = this.job;
    if (state !== 'connecting' && !state.startsWith('reading') && state !== 'failover-granted')
      this.#say('ACK');
  }

  /** Stops sending. The connection closes, unless the target still has to read its permission. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#unsubscribe?.();
    this.#socket.end();
  }

  #connected(): void {
    const { config } = this.#parts;
    const { job } = this;
    const password = config.text('masterauth');
    if (password === '') {
      this.#establish();
      return;
    }
    job.state = 'reading-auth-response';
    const user = config.text('masteruser');
    this.#expected.push((line) => {
      if (line.startsWith('-')) this.#fail(`Failed to AUTH to target node: ${line}`);
      else this.#establish();
    });
    this.#socket.write(request(['AUTH', ...(user === '' ? [] : [user]), password]), 'latin1');
  }

  #establish(): void {
    const { job } = this;
    job.state = 'reading-establish-response';
    this.#expected.push((line) => {
      if (line.startsWith('-')) this.#fail(`Received error during handshake to target: ${line}`);
      else this.#begin();
    });
    this.#socket.write(request(establishCommand(job)), 'latin1');
  }

  #begin(): void {
    const { propagation, log } = this.#parts;
    this.#say('ACK');
    this.job.state = 'snapshotting';
    log('notice', `Beginning snapshot of slot migration ${this.job.description}.`);
    this.#unsubscribe = propagation.subscribe(
      (dbIndex, argv) => this.#forward(dbIndex, argv),
      REPLICA_TARGET,
    );
    this.#step();
  }

  /** Sends a part of the snapshot. */
  #step(): void {
    if (this.#closed) return;
    const { clock, propagation } = this.#parts;
    // A suspended script has changed keys without propagating its writes yet.
    if (propagation.nested) {
      clock.after(BUSY_RETRY_MS, () => this.#step());
      return;
    }
    const endMs = clock.monotonicMs() + STEP_MS;
    const isComplete = this.#sender.step(
      () => clock.monotonicMs() > endMs || this.#unsent.length > MAX_UNSENT_BYTES,
    );
    if (isComplete) {
      this.job.state = 'replicating';
      this.#say('SNAPSHOT-EOF');
      // Targets differ in the database that they have selected from here on.
      this.#selectedDb = -1;
      return;
    }
    this.#flush();
    if (this.#socket.writableLength <= MAX_UNSENT_BYTES) nextTurn(() => this.#step());
  }

  #drained(): void {
    if (this.job.state === 'snapshotting') this.#step();
  }

  /** A write of a client, after it has run. */
  #forward(dbIndex: number, argv: readonly string[]): void {
    const command = this.#parts.commands.lookup(argv);
    if (command === undefined) return;
    const keys = keysOf(command, argv);
    const [first] = keys;
    if (first === undefined) {
      if (/^(?:flushall|flushdb)$/.test(command.name)) this.#fail('Data was flushed');
      return;
    }
    const slot = slotOf(first);
    if (!this.job.slots.has(slot)) return;
    this.#sender.forward(dbIndex, slot, keys, argv);
    this.#flush();
  }

  #command(dbIndex: number, argv: readonly string[]): void {
    if (dbIndex !== this.#selectedDb) {
      this.#selectedDb = dbIndex;
      this.#unsent += request(['SELECT', String(dbIndex)]);
    }
    this.#unsent += request(argv);
  }

  #say(word: string): void {
    this.#unsent += request(['CLUSTER', 'SYNCSLOTS', word]);
    this.#flush();
  }

  #flush(): void {
    const unsent = this.#unsent;
    this.#unsent = '';
    if (unsent === '' || this.#closed) return;
    this.#socket.write(unsent, 'latin1');
    this.#checkLimit();
  }

  /** The writes of clients wait here until the target has read them. */
  #checkLimit(): void {
    if (this.#limits.exceeds(this, this.#parts.clock.nowMs()))
      this.#fail('The target reads too slowly: client-output-buffer-limit replica was exceeded');
  }

  #receive(chunk: Buffer): void {
    let rest = chunk;
    while (this.#expected.length > 0 && rest.length > 0) {
      const end = rest.indexOf(LF);
      this.#line += rest.latin1Slice(0, end < 0 ? rest.length : end);
      if (end < 0) return;
      rest = rest.subarray(end + 1);
      const line = this.#line.trimEnd();
      this.#line = '';
      this.#expected.shift()?.(line);
    }
    if (rest.length > 0) this.#parser.feed(rest);
    for (let argv = this.#parser.next(); argv !== undefined; argv = this.#parser.next()) this.#obey(argv);
  }

  /** CLUSTER SYNCSLOTS from the target. */
  #obey(argv: readonly string[]): void {
    const { job } = this;
    const word = (argv[2] ?? '').toLowerCase();
    job.acknowledgedMs = this.#parts.clock.nowMs();
    if (word === 'request-pause' && job.state === 'replicating') {
      job.state = 'waiting-to-pause';
      this.pauseIfPossible();
    } else if (word === 'request-failover' && job.state === 'failover-paused') {
      if (!this.#events.isPaused()) {
        this.#fail('Unpaused before failover completed');
        return;
      }
      this.#events.pause();
      job.state = 'failover-granted';
      this.#say('FAILOVER-GRANTED');
    } else if (word !== 'ack' && word !== 'capa' && !job.hasEnded) {
      this.#fail('Unexpected state machine transition');
    }
  }

  /** Pauses the writes once the target has nearly caught up. Called again until then. */
  pauseIfPossible(): void {
    if (this.job.state !== 'waiting-to-pause' || !this.#events.mayPause()) return;
    // The writes of a suspended script go on during a pause.
    if (this.#parts.propagation.nested) return;
    const limitBytes = this.#parts.config.number('slot-migration-max-failover-repl-bytes');
    if (limitBytes >= 0 && this.#socket.writableLength > limitBytes) {
      // Called once everything before it is sent.
      this.#socket.write('', () => this.pauseIfPossible());
      return;
    }
    this.#events.pause();
    this.job.state = 'failover-paused';
    this.#say('PAUSED');
  }

  #fail(message: string): void {
    if (!this.job.hasEnded) this.#events.ended(this.job, 'failed', message);
  }
}

/** The same command informs the replicas of the target. */
export function establishCommand({ sourceId, name, ranges }: Job): string[] {
  const source = sourceId === '' ? [] : ['SOURCE', sourceId];
  const slots = ranges.flatMap(({ first, last }) => [String(first), String(last)]);
  return ['CLUSTER', 'SYNCSLOTS', 'ESTABLISH', ...source, 'NAME', name, 'SLOTSRANGE', ...slots];
}
