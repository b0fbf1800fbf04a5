/**
 * The replication stream of this node: its ids, its offset and its content. A master creates it from its writes; a
 * replica copies its master's stream unchanged. The data of one turn of the event loop is sent together.
 * Source: Redis replication.c replicationFeedSlaves, changeReplicationId, shiftReplicationId.
 */
import type { Random } from '../../core/random.ts';
import { nextTurn } from '../../core/real-time.ts';
import { Backlog } from './backlog.ts';

const NO_ID = '0'.repeat(40);
const GETACK = ['REPLCONF', 'GETACK', '*'];

export class ReplicationStream {
  /** Replication id, 40 hexadecimal characters. Nodes with the same id and offset have the same data. */
  id: string;
  /** The previous replication id, valid for offsets before `secondOffset`; zeros if none. */
  secondId = NO_ID;
  secondOffset = -1;
  /** Selected database; -1 forces a SELECT before the next write. */
  selectedDb = -1;
  readonly #random: Random;
  /** Called after each turn of the event loop with new data. */
  readonly #onFlushed: () => void;
  /** False on a replica, and while the offset must not change, so that no GETACK may be added. */
  readonly #mayRequestAcks: () => boolean;
  #backlog: Backlog | undefined;
  /** Offset while there is no backlog. */
  #offset = 0;
  #flushScheduled = false;
  /** True if a flush would send something. */
  #flushDue = false;
  #acksRequested = false;

  constructor(random: Random, onFlushed: () => void, mayRequestAcks: () => boolean = () => true) {
    this.#random = random;
    this.#onFlushed = onFlushed;
    this.#mayRequestAcks = mayRequestAcks;
    this.id = random.hex(40);
  }

  /** Offset of the last byte. Does not advance without a backlog. */
  get offset(): number {
    return this.#backlog?.endOffset ?? this.#offset;
  }

  /** Undefined until the first replica needs it. */
  get backlog(): Backlog | undefined {
    return this.#backlog;
  }

  openBacklog(capacityBytes: number): void {
    this.#backlog ??= new Backlog(this.#offset, capacityBytes);
  }

  /** Frees the backlog. The caller must renew the id, because later writes do not advance the offset. */
  dropBacklog(): void {
    this.#offset = this.offset;
    this.#backlog = undefined;
  }

  /** Starts a new history, unrelated to the old one. */
  renewId(): void {
    this.id = this.#random.hex(40);
    this.clearSecondId();
  }

  clearSecondId(): void {
    this.secondId = NO_ID;
    this.secondOffset = -1;
  }

  /** Starts a new history that continues the old one: both share all data written so far. */
  shiftId(id = this.#random.hex(40)): void {
    this.secondId = this.id;
    this.secondOffset = this.offset + 1;
    this.id = id;
  }

  knows(id: string): boolean {
    return id === this.id || id === this.secondId;
  }

  /**
   * Why a replica cannot continue at `offset` of the history `id` (lower case), as Redis logs it; undefined if it
   * can.
   */
  refusalOf(id: string, offset: number, replica: string): string | undefined {
    if (id === '?') return `Full resync requested by replica ${replica}`;
    if (!this.knows(id))
      return (
        `Partial resynchronization not accepted: Replication ID mismatch (Replica asked for '${id}', ` +
        `my replication IDs are '${this.id}' and '${this.secondId}')`
      );
    if (id !== this.id && offset > this.secondOffset)
      return (
        `Partial resynchronization not accepted: Requested offset for second ID was ${offset}, ` +
        `but I can reply up to ${this.secondOffset}`
      );
    if (!this.#backlog?.reaches(offset))
      return `Unable to partial resync with replica ${replica} for lack of backlog (Replica request was: ${offset}).`;
    return undefined;
  }

  /** Adopts the history of a master after loading its data of `offset`. */
  restart(id: string, offset: number, capacityBytes: number): void {
    this.id = id;
    this.clearSecondId();
    this.#backlog = new Backlog(offset, capacityBytes);
  }

  /** Restores the replication id of a data set loaded from disk. */
  resume(id: string): void {
    this.id = id;
    this.clearSecondId();
  }

  /**
   * Continues the history of a data set loaded from disk under a new id, so that its replicas can do a partial sync.
   */
  restore(id: string, offset: number, capacityBytes: number): void {
    this.secondId = id;
    this.secondOffset = offset + 1;
    this.#backlog = new Backlog(offset, capacityBytes);
  }

  /** Appends a command for database `dbIndex`; -1 if it does not depend on the database. */
  feed(dbIndex: number, argv: readonly string[]): void {
    const backlog = this.#backlog;
    if (backlog === undefined) return;
    if (dbIndex !== this.selectedDb && dbIndex >= 0) {
      this.selectedDb = dbIndex;
      backlog.appendRequest(['SELECT', String(dbIndex)]);
    }
    backlog.appendRequest(argv);
    this.#flushLater();
  }

  /** Requests acknowledgements from all replicas, once per turn of the event loop. */
  requestAcks(): void {
    this.#acksRequested = true;
    this.#flushLater();
  }

  /** Appends applied bytes of the master's stream. */
  appendApplied(bytes: Uint8Array): void {
    this.#backlog?.append(bytes);
    this.#flushLater();
  }

  /** Sends new data before the replies of the commands that wrote it. Cheap if there is none. */
  beforeReplies(): void {
    if (this.#flushDue) this.flush();
  }

  /** Sends all new data. */
  flush(): void {
    this.#flushDue = false;
    if (this.#acksRequested && this.#mayRequestAcks()) {
      this.#acksRequested = false;
      this.#backlog?.appendRequest(GETACK);
    }
    this.#onFlushed();
  }

  /** Runs after the commands of all sockets that were readable in this turn of the event loop. */
  #flushLater(): void {
    this.#flushDue = true;
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    nextTurn(() => {
      this.#flushScheduled = false;
      this.beforeReplies();
    });
  }
}
