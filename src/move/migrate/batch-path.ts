/**
 * The path of a batch of keys, from the list of its slot to its target:
 *
 *     measure and cut -> read the copies -> record and sync them -> wait -> MIGRATE -> record the reply -> settle
 *
 * Requests overlap on this path. The one with a batch's MIGRATE also reads the copies for the request after the next, and these
 * reach the disk while the source works on the next. So each batch costs one round trip and one write.
 */

import { type Command, ifFailed, NotNow, type Reply, ReplyError } from '../../client/command.ts';
import { KeyList } from '../../client/key-list.ts';
import { repliesByGroup } from '../../client/reply-groups.ts';
import type { StepContext } from '../../context/context.ts';
import { joined, sumOf } from '../../core/collections.ts';
import { messageOf } from '../../core/errors.ts';
import { Semaphore } from '../../core/semaphore.ts';
import { isUnreadablePayload, isUnreadableVersion } from '../../protocol/text/server-replies.ts';
import { judgeMigrate, type MigrateOutcome } from '../../transfer/migrate/migrate.ts';
import { Sender } from '../../transfer/migrate/sender.ts';
import type { SizeGuard } from '../../transfer/migrate/size-guard.ts';
import { refuseAny } from '../slot-commands.ts';
import type { Entry } from './batch-log.ts';
import { type Batch, type Cut, type CutLimits, Cutter } from './cutter.ts';
import type { DrainEnds, Listed } from './drain-ends.ts';
import type { Leftovers } from './leftovers.ts';
import { countMovedBeside, keysRejected } from './rejected-keys.ts';
import { settleCopies } from './settle-copies.ts';
import { lookAround } from './slot-look.ts';

/** The copies of this many requests are read before the first of them is sent. After a crash, their keys are in doubt. */
const requestsAhead = 2;
/** Clients go on writing to a batch that trib holds back, so its copies are read again after this time. */
const longestHeldMs = 50;
/** The replies of concurrent requests add up in the memory of the source, so they share its room in this many parts. */
const roomParts = 64;

/** A request on its way. */
interface Request extends Cut {
  readonly entry: Entry | undefined;
  /** For each batch, what must be read before it is sent: the times to live, and the values if copies are kept. */
  readonly questions: readonly (readonly Command[])[];
  /** For how long trib has held it back since then. */
  heldMs: number;
}

/** What the source has replied to the MIGRATE commands of a request, by batch. */
interface Result {
  readonly replies: readonly Reply[];
  /** The raw lists of some keys that the slots still have. */
  readonly lists: readonly (Reply | undefined)[];
}

export interface PathListener {
  /** Keys have moved, or the operator has ended a pause. */
  onProgress(): void;
  /** All keys of a complete list have left the source. */
  onEmpty?(listed: Listed): void;
}

export class BatchPath implements CutLimits {
  readonly sender: Sender;
  /** True while keys are not to wait for a rest, a rate limit or a pause. */
  skipsThrottle = (): boolean => false;
  readonly #ends: DrainEnds;
  readonly #guard: SizeGuard;
  readonly #leftovers: Leftovers;
  readonly #context: StepContext;
  readonly #room = new Semaphore(roomParts);

  constructor(ends: DrainEnds, guard: SizeGuard, leftovers: Leftovers, context: StepContext) {
    this.#ends = ends;
    this.#guard = guard;
    this.#leftovers = leftovers;
    this.#context = context;
    const { nodeTimeoutMs } = guard;
    this.sender = new Sender(guard, context, 1, { nodeTimeoutMs, isElectionUrgent: ends.isElectionUrgent });
  }

  /** Sends each of the keys once. The lists are of one database. Throws a TribError. */
  async move(lists: readonly Listed[], listener: PathListener): Promise<void> {
    const { pace, signal, moveOptions } = this.#context;
    const replace = moveOptions.replace && this.#ends.targetServes !== true;
    const cutter = new Cutter(lists, this.#guard, this.#ends);
    for (let next = await cutter.next(this); next !== undefined;) {
      // The keys of a recorded batch may have left, as far as a later run can tell. So long waits come first. After an
      // interruption, open slots are finished without a rate limit.
      const keyCount = sumOf(next.batches, ({ keys }) => keys.length);
      if (await pace?.pass(keyCount, signal, this.skipsThrottle)) listener.onProgress();
      await this.sender.untilNoneCanArrive(this.#ends);
      using _ = await this.#ends.log?.takeTurn();
      next = await this.#stream(next, cutter, replace, listener);
    }
  }

  /** Moves `first`, and further keys of the cutter until trib has to wait. Returns the keys that come next. */
  async #stream(first: Cut, cutter: Cutter | undefined, replace: boolean, listener: PathListener) {
    const ready: Request[] = [];
    let next: Cut | undefined = first;
    try {
      do {
        const [now] = ready;
        const earlier = ready.length;
        while (
          next !== undefined &&
          ready.length < requestsAhead + Math.sign(earlier) &&
          this.#mayJoin(next, ready)
        ) {
          ready.push(this.#begin(next));
          next = await cutter?.next(this);
        }
        const later = ready.slice(earlier);
        if (now === undefined) await this.#record(later, await this.#read(later));
        else await this.#send(now, ready, later, replace, listener);
      } while (ready.length > 0);
    } finally {
      for (const { entry } of ready) if (entry !== undefined) this.#ends.log?.end(entry);
    }
    return next;
  }

  /** True if the keys may be read before the earlier requests are sent. */
  #mayJoin({ sendable }: Cut, earlier: readonly Cut[]): boolean {
    if (earlier.length === 0) return true;
    const { paused = false, keysPerSecond = null } = this.#context.pace?.limits ?? {};
    if (paused || keysPerSecond !== null || this.#ends.log?.isFull === true) return false;
    const sendables = [sendable, ...earlier.map((cut) => cut.sendable)];
    return (
      sendables.every(({ fits }) => fits) && sumOf(sendables, ({ bytes }) => bytes) <= sendable.roomBytes
    );
  }

  #begin({ batches, sendable }: Cut): Request {
    const { log, source } = this.#ends;
    const entry = log?.begin(batches, sendable);
    const questions = batches.map(({ keys }) =>
      log && entry?.copies === 'ahead'
        ? log.questions(keys, 'source')
        : this.#guard.expiries.questions(source, keys),
    );
    return { batches, sendable, entry, questions, heldMs: 0 };
  }

  /** Asks the questions of the first requests, which no MIGRATE carries. */
  async #read(requests: readonly Request[]): Promise<Reply[]> {
    using _ = await this.#takeRoom(requests);
    return await this.#sourceOf(requests[0] as Request).pipeline(questionsOf(requests), { repeatable: true });
  }

  /** Writes the copies, and starts their sync. Then makes the expiries safe. */
  async #record(requests: readonly Request[], replies: readonly Reply[]): Promise<void> {
    const answers = repliesByGroup(joined(requests.map(({ questions }) => questions)), replies);
    const byRequest = requests.map(({ batches }) => answers.splice(0, batches.length));
    for (const [at, { entry, questions }] of requests.entries()) {
      if (entry?.copies !== 'ahead') continue;
      const own = byRequest[at] as Reply[][];
      refuseAny(this.#ends.source, joined(questions), joined(own));
      this.#ends.log?.addCopies(entry, own);
    }
    this.#ends.log?.write();
    for (const [at, request] of requests.entries())
      for (const [index, { keys }] of request.batches.entries())
        await this.#guard.expiries.shorten(this.#sourceOf(request), keys, byRequest[at]?.[index]?.[0]);
  }

  /** Sends the first of the `ready` requests with the questions of the `later` ones, and takes it out of `ready`. */
  async #send(
    now: Request,
    ready: Request[],
    later: readonly Request[],
    replace: boolean,
    listener: PathListener,
  ) {
    await now.entry?.synced;
    const { carried, ...result } = await this.#migrate(now, ready, later, replace);
    ready.shift();
    try {
      await this.#record(later, carried);
    } finally {
      this.#ends.log?.write();
      await this.#settle(now, result, listener);
    }
    // A copy that was read from the target is synced only now.
    await now.entry?.synced;
    listener.onProgress();
  }

  async #migrate(now: Request, ready: readonly Request[], later: readonly Request[], replace: boolean) {
    const { target, targetForSource, lost, targetServes, verify, log } = this.#ends;
    const { batches, sendable, entry, questions } = now;
    const [source, sendsAlone, { skipsThrottle }] = [this.#sourceOf(now), this.#hasClients, this];
    const { database } = source;
    const ends = { source, target, lost, sourceImports: targetServes, skipsThrottle, verify, sendsAlone };
    const cargo = { lists: batches.map(({ keys }) => keys), sendable };
    using _ = await this.#takeRoom([now, ...later]);
    using clearance = await this.sender.clear(ends, cargo, database);
    for (const request of ready) if (!later.includes(request)) request.heldMs += clearance.heldMs;
    // A key that a client has deleted since its copy must have none, so the request always asks for the times to live.
    const asked = now.heldMs > longestHeldMs ? 2 : 1;
    const again = entry?.copies === 'ahead' ? questions.map((both) => both.slice(0, asked)) : [];
    const looks = batches.map((batch) =>
      lookAround(batch, this.#ends, this.#leftovers, sendsAlone, this.#context),
    );
    const prior = [...again, ...looks.map(({ before }) => before)];
    const next = [...looks.map(({ after }) => after), questionsOf(later)];
    const way = { target: targetForSource, credentials: target.acceptedCredentials, database, replace };
    if (entry !== undefined) log?.open(entry, clearance.pass);
    const sent = await this.sender.transmit(ends, way, cargo, clearance, {
      prior: joined(prior),
      next: joined(next),
    });
    const [ofPrior, ofNext] = [repliesByGroup(prior, sent.prior), repliesByGroup(next, sent.next)];
    const stayed = looks.map((look, at) =>
      look.stayed(sent.migrated[at], ofPrior[again.length + at], ofNext[at]),
    );
    const readings = entry?.copies === 'late' ? await this.#copyLate(now) : ofPrior;
    if (entry !== undefined) log?.addReplies(entry, sent.migrated, stayed, readings);
    return { replies: sent.migrated, lists: ofNext.map(([list]) => list), carried: ofNext.at(-1) ?? [] };
  }

  /** Reads the copy of a large key from the target, which has just had a request of that size. */
  #copyLate({ batches }: Request): Promise<Reply[][]> {
    const { target, log } = this.#ends;
    const read = ({ keys, database }: Batch): Promise<Reply[]> =>
      target
        .in(database)
        .pipeline(log?.questions(keys, 'target') ?? [], { repeatable: true })
        .catch(ifFailed([]));
    return Promise.all(batches.map(read));
  }

  /** Counts the keys that have moved, and deals with the others. Throws a NotNow for temporary errors, or another TribError. */
  async #settle({ batches }: Request, { replies, lists }: Result, listener: PathListener): Promise<void> {
    const count = ({ slot, listed }: Batch, keys: number, gone = 0): void => {
      if (keys > 0) this.#context.emit({ type: 'keys-moved', slot, keys });
      listed.moved += keys;
      listed.gone += gone;
      if (listed.isComplete && listed.moved + listed.gone === listed.keys.length) listener.onEmpty?.(listed);
    };
    const refused: [Batch, ReplyError][] = [];
    for (const [at, batch] of batches.entries()) {
      const reply = replies[at] ?? null;
      if (reply instanceof ReplyError) refused.push([batch, reply]);
      else if (this.#judge(reply) === 'moved') count(batch, batch.keys.length);
      else if (!isStillListed(batch, lists[at])) count(batch, 0, batch.keys.length);
      // Valkey does not delete expired keys while import-mode is on.
      else refused.push([batch, undeleted]);
    }
    for (const [batch, reply] of refused)
      count(batch, await countMovedBeside(batch, reply, this.#ends, this.#context));
    for (const [batch, reply] of refused) {
      if (reply === undeleted)
        throw new NotNow(`it lists keys of slot ${batch.slot} that have expired, but does not delete them`);
      await this.#refuseUnlessBusy(batch, reply);
      count(batch, await this.#settleBusy(batch));
    }
  }

  /** Handles the keys that the target has already. Returns how many keys of the batch have left the source. */
  async #settleBusy(batch: Batch): Promise<number> {
    const { slot, database, listed } = batch;
    const keys = batch.keys.toBuffers();
    const settled = await settleCopies({ slot, database, keys }, this.#ends, this.#leftovers, this.#context);
    for (const key of settled.differing)
      listed.staying.set(key.latin1Slice(), { key, database, why: 'differs' });
    await this.#sendAgain(batch, settled.replace, true);
    await this.#sendAgain(batch, settled.send, false);
    return keys.length - settled.differing.length;
  }

  async #sendAgain(first: Batch, keys: readonly Buffer[], replace: boolean): Promise<void> {
    if (keys.length === 0) return;
    const batch = { ...first, keys: KeyList.of(keys) };
    await this.sender.untilNoneCanArrive(this.#ends);
    const sendable = await this.sender.measureAll(keys, this.#ends.stream.in(batch.database));
    const request = this.#begin({ batches: [batch], sendable });
    try {
      await this.#record([request], await this.#read([request]));
      await request.entry?.synced;
      const [reply] = (await this.#migrate(request, [request], [], replace)).replies;
      if (!(reply instanceof ReplyError)) return;
      await this.#refuseUnlessBusy(batch, reply);
      // The target has a key again only if a client writes there at present. The next try compares again.
      throw new NotNow(messageOf(reply));
    } finally {
      if (request.entry !== undefined) this.#ends.log?.end(request.entry);
    }
  }

  async #refuseUnlessBusy({ slot, database, keys }: Batch, reply: ReplyError): Promise<void> {
    if (isUnreadablePayload(reply.message) && !isUnreadableVersion(reply.message))
      throw await keysRejected({ slot, database, keys: keys.toBuffers() }, this.#ends, this.#context.clock);
    this.#judge(reply);
  }

  #judge(reply: Reply): MigrateOutcome {
    return judgeMigrate(reply, this.#ends.source.address, this.#ends.target.address);
  }

  #sourceOf({ batches }: Cut) {
    return this.#ends.stream.in(batches[0]?.database ?? 0);
  }

  #takeRoom(requests: readonly Request[]): Promise<Disposable> {
    const shares = requests.map(({ entry, sendable }) =>
      entry?.copies === 'ahead' ? sendable.bytes / sendable.roomBytes : 0,
    );
    return this.#room.take(Math.ceil(roomParts * sumOf(shares)));
  }

  /** The most keys in one MIGRATE. */
  get batchKeys(): number {
    return Math.min(this.sender.batchKeys, this.#guardedKeys);
  }

  get pauseMs(): number {
    return this.sender.maxPauseMs(this.#ends);
  }

  fitTogether(counts: readonly number[]): boolean {
    // The commands of one request share the timeout, and clients can turn a timeout into a revived key.
    return !this.#hasClients && sumOf(counts) <= this.#guardedKeys && this.sender.fitTogether(counts);
  }

  /** The most keys that the guard of the target accepts at once. */
  get #guardedKeys(): number {
    return this.#context.guards.of(this.#ends.target).maxBatchKeys;
  }

  /** This also holds with --max-load 100, because it decides how soon a MIGRATE times out. */
  get #hasClients(): boolean {
    const { source, target } = this.#ends;
    return this.#context.pace?.throttle.areUsed([source, target]) === true;
  }
}

const undeleted = new ReplyError('NOKEY');

function questionsOf(requests: readonly Request[]): Command[] {
  return joined(requests.map(({ questions }) => joined(questions)));
}

function isStillListed({ keys }: Batch, list: Reply | undefined): boolean {
  const names = new Set(KeyList.in(list).names);
  return keys.names.every((name) => names.has(name));
}
