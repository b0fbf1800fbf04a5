/** Seeded writes of all common types, with counters, transactions, scripts, expiries and a few large keys. */
import { setTimeout } from 'node:timers/promises';
import { type Random, seededRandom } from '../../src/core/random.ts';
import { until } from '../helpers/servers/servers.ts';
import { Client, type Words } from './client.ts';

const tags = 40;
const largeTags = 3;
/** Keys live shorter than this, or for hours. */
const shortLifeMs = 150;
const script = "redis.call('RPUSH', KEYS[2], redis.call('INCR', KEYS[1])) return 1";

function randomWrite(random: Random): [tag: string, commands: Words[]] {
  const isLarge = random.below(4) === 0;
  const tag = `{${random.below(isLarge ? largeTags : tags)}}`;
  const key = (type: string): string => `${tag}${isLarge ? 'large-' : ''}${type}`;
  const word = (): string => `w${random.below(30)}`;
  const life = (): number =>
    random.below(2) && !isLarge ? 1 + random.below(shortLifeMs) : 7_200_000 + random.below(999);
  const any = (): string => key(['text', 'list', 'hash', 'set', 'zset'][random.below(5)] as string);
  const writes: (() => Words[])[] = [
    () => [['SET', key('text'), random.hex(1 + random.below(80))]],
    () => [['SET', Buffer.from(`${tag}\xff\r\n${word()}`, 'latin1'), Buffer.from([0, 255]), 'PX', life()]],
    () => [['APPEND', key('text'), word()]],
    () => [['INCR', key('counter')]],
    () => [['INCRBYFLOAT', key('float'), 0.25]],
    () => [['SETBIT', key('bits'), random.below(500), 1]],
    () => [['PFADD', key('visitors'), word()]],
    () => [['MSET', key('a'), word(), key('b'), word()]],
    () => [['RENAME', key('a'), key('c')]],
    () => [['RPUSH', key('list'), word(), word()]],
    () => [['LPUSH', key('list'), word()]],
    () => [['LPOP', key('list')]],
    () => [['RPOPLPUSH', key('list'), key('taken')]],
    () => [['HSET', key('hash'), word(), word()]],
    () => [['HINCRBY', key('hash'), 'count', 2]],
    () => [['HDEL', key('hash'), word()]],
    () => [['HPEXPIRE', key('hash'), life(), 'FIELDS', 2, word(), 'count']],
    () => [['SADD', key('set'), word(), random.below(9)]],
    () => [['SPOP', key('set')]],
    () => [['ZADD', key('zset'), random.below(99) / 7, word()]],
    () => [['ZINCRBY', key('zset'), 1.5, word()]],
    () => [['ZPOPMIN', key('zset')]],
    () => [['ZUNIONSTORE', `${tag}union`, 2, `${tag}zset`, `${tag}set`]],
    () => [['XADD', key('stream'), 'MAXLEN', isLarge ? 2000 : 20, '*', word(), word()]],
    () => [['XGROUP', 'CREATE', key('stream'), 'workers', 0, 'MKSTREAM']],
    // Servers do not replicate a consumer that a read without results has created.
    (consumer = word()) => [
      ['MULTI'],
      ['XGROUP', 'CREATECONSUMER', key('stream'), 'workers', consumer],
      ['XREADGROUP', 'GROUP', 'workers', consumer, 'COUNT', 2, 'STREAMS', key('stream'), '>'],
      ['EXEC'],
    ],
    () => [['PEXPIRE', any(), life()]],
    () => [['PERSIST', any()]],
    () => [['DEL', isLarge ? key('b') : any()]],
    () => [['MULTI'], ['INCR', key('counter')], ['RPUSH', key('list'), word()], ['EXEC']],
    () => [['EVAL', script, 2, key('counter'), key('list')]],
  ];
  return [tag, (writes[random.below(writes.length)] as () => Words[])()];
}

export class Writers implements Disposable {
  readonly #client: Client;
  readonly #random: Random;
  #isStopped = false;
  #lastWriteMs = 0;
  #receipts = 0;
  writes = 0;
  /** Writes that a cutover has refused. */
  refused = 0;
  /** Keys that were written once and acknowledged. */
  readonly acknowledged: string[] = [];

  constructor(nodes: readonly { readonly port: number }[], seed: number) {
    this.#client = new Client(nodes);
    this.#random = seededRandom(seed);
  }

  /** Writes the large keys, `count` others, and goes on writing. */
  async start(count: number): Promise<void> {
    const words = Array.from({ length: 600 }, () => this.#random.hex(70));
    for (let tag = 0; tag < largeTags; tag++) {
      await this.#client.call('RPUSH', `{${tag}}large-list`, ...words);
      await this.#client.call('SADD', `{${tag}}large-set`, ...words);
      await this.#client.call('HSET', `{${tag}}large-hash`, ...words);
      await this.#client.call('ZADD', `{${tag}}large-zset`, ...words.flatMap((word, score) => [score, word]));
      await this.#client.call('XADD', `{${tag}}large-stream`, '*', ...words);
    }
    for (let tag = 0; tag < count / 20; tag++)
      await this.#client.call(
        'MSET',
        ...words.slice(0, 20).flatMap((word, at) => [`{idle${tag}}${at}`, word]),
      );
    for (let writes = 0; writes < 300; writes++) await this.#write();
    void this.#run(() => this.#write());
    void this.#run(() => this.#writeReceipt());
  }

  async untilMore(writes: number): Promise<void> {
    const goal = this.writes + writes;
    await until(() => this.writes >= goal, `${writes} more writes`, 120_000);
  }

  /** Resolves when the short-lived keys have expired. */
  async stop(): Promise<void> {
    this[Symbol.dispose]();
    await until(() => Date.now() > this.#lastWriteMs + shortLifeMs + 1, 'short-lived keys to expire');
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    this.#client[Symbol.dispose]();
  }

  async #run(write: () => Promise<void>): Promise<void> {
    for (; !this.#isStopped; await setTimeout(1)) await write();
  }

  async #write(): Promise<void> {
    if ((await this.#client.send(...randomWrite(this.#random))) instanceof Error) return;
    this.writes++;
    this.#lastWriteMs = Date.now();
  }

  async #writeReceipt(): Promise<void> {
    const tag = `{${this.#receipts % tags}}`;
    const key = `${tag}receipt${this.#receipts++}`;
    const reply = String(await this.#client.send(tag, [['SET', key, 'paid']]));
    if (reply === 'OK') this.acknowledged.push(key);
    if (reply.includes('NOREPLICAS')) this.refused++;
    await setTimeout(5);
  }
}
