import { afterEach, describe, expect, it } from 'vitest';
import { freePorts } from '../../../../src/core/ports.ts';
import { type Random, seededRandom, systemRandom } from '../../../../src/core/random.ts';
import { RawConnection, type RawReply } from '../../../helpers/clients/raw-connection.ts';
import { tempDir } from '../../../helpers/data/temp-dirs.ts';
import { type NodeProcess, nodeReady, runNode } from '../../../helpers/servers/node-process.ts';
import { until } from '../../../helpers/servers/servers.ts';

/** `npm run test:long -- kills` runs all kills; otherwise only a few. */
const all = process.env['TRIB_KILLS'] === 'all';
const killsAlways = all ? 200 : 4;
const killsEverysec = all ? 50 : 2;
const seed = Number(process.env['TRIB_SEED'] ?? systemRandom.below(2 ** 31));

const WRITERS = 6;
/** Transactions per pipeline. */
const DEPTH = 4;

/**
 * A client whose n-th transaction increments a counter to n, appends n to a list and writes a key. After a crash,
 * the data must contain every transaction up to some n completely, and none after it.
 */
class Writer {
  readonly name: string;
  sent = 0;
  /** Acknowledged transactions with their times. */
  readonly acknowledged: { readonly n: number; readonly atMs: number }[] = [];

  constructor(name: string) {
    this.name = name;
  }

  async write(client: RawConnection): Promise<void> {
    const numbers = Array.from({ length: DEPTH }, () => ++this.sent);
    const commands = numbers.flatMap((n) => [
      ['MULTI'],
      ['INCR', `counter:${this.name}`],
      ['RPUSH', `list:${this.name}`, n],
      ['SET', `key:${this.name}:${n}`, `value ${n} \xff\r\n`, 'EX', 10_000],
      ['EXEC'],
    ]);
    const replies = await client.pipeline(commands);
    for (const [index, n] of numbers.entries()) {
      const reply = replies[index * 5 + 4] as RawReply[];
      if (!Array.isArray(reply) || reply[0] !== n) throw new Error(`${this.name} ${n}: ${String(reply)}`);
      this.acknowledged.push({ n, atMs: performance.now() });
    }
  }

  acknowledgedBy(atMs: number): number {
    return this.acknowledged.findLast((each) => each.atMs <= atMs)?.n ?? this.acknowledged[0]?.n ?? 0;
  }

  /** Continues after transaction `n`, the last one in the data. */
  resumeFrom(n: number): void {
    this.sent = n;
    this.acknowledged.length = 0;
    this.acknowledged.push({ n, atMs: 0 });
  }
}

/** Writes until the connection is closed. */
async function keepWriting(port: number, writer: Writer): Promise<void> {
  using client = await RawConnection.open(port);
  try {
    for (;;) await writer.write(client);
  } catch (error) {
    if (!(error instanceof Error) || !/closed/.test(error.message)) throw error;
  }
}

/** Rewrites the AOF continuously in both formats, so that some kills hit a rewrite. */
async function keepRewriting(port: number, random: Random): Promise<void> {
  using client = await RawConnection.open(port);
  try {
    for (;;) {
      await client.call('CONFIG', 'SET', 'aof-use-rdb-preamble', random.below(2) === 0 ? 'yes' : 'no');
      await client.call('BGREWRITEAOF');
      await new Promise((resolve) => setTimeout(resolve, random.below(150)));
    }
  } catch (error) {
    if (!(error instanceof Error) || !/closed/.test(error.message)) throw error;
  }
}

/** Returns the number of transactions of a writer, after checking that each is complete. */
async function countOf(client: RawConnection, { name }: Writer): Promise<number> {
  const count = Number(await client.call('GET', `counter:${name}`));
  const list = (await client.call('LRANGE', `list:${name}`, 0, -1)) as Buffer[];
  expect(list.map(Number)).toEqual(Array.from({ length: count }, (_, index) => index + 1));
  const keys = ['MGET', ...list.map((n) => `key:${name}:${n}`), `key:${name}:${count + 1}`];
  const values = ((await client.call(...keys)) as (Buffer | null)[]).map(
    (value) => value?.toString() ?? null,
  );
  const expected = list.map((n) => `value ${n} \xff\r\n`);
  expect(values).toEqual([...expected, null]);
  return count;
}

describe(`an append only file after kills under load (seed ${seed})`, () => {
  let node: NodeProcess | undefined;
  afterEach(async () => {
    node?.child.kill('SIGKILL');
    await node?.ended;
  });

  const killRepeatedly = async (kills: number, appendfsync: string, lossMs: number): Promise<void> => {
    const dir = tempDir();
    const random = seededRandom(seed);
    const [port = 0] = await freePorts(1, random);
    const writers = Array.from({ length: WRITERS }, (_, index) => new Writer(`w${index}`));
    const totals = { acknowledged: 0, lost: 0, kills: 0, duringRewrite: 0 };
    const start = async (): Promise<NodeProcess> => {
      const argv = ['--port', String(port), '--bind', '127.0.0.1', '--dir', dir, '--save', ''];
      node = runNode([...argv, '--appendonly', 'yes', '--appendfsync', appendfsync]);
      await nodeReady(node);
      return node;
    };
    for (let kill = 1; kill <= kills; kill++) {
      const running = await start();
      const client = await RawConnection.open(port);
      for (const writer of writers) writer.resumeFrom(await countOf(client, writer));
      client.close();
      const load = [
        ...writers.map((writer) => keepWriting(port, writer)),
        keepRewriting(port, seededRandom(seed + kill)),
      ];
      await new Promise((resolve) => setTimeout(resolve, 20 + random.below(500)));
      const killedAtMs = performance.now();
      running.child.kill('SIGKILL');
      await running.ended;
      await Promise.all(load);
      totals.kills++;
      const begun = running.stdout.match(/rewriting started/g)?.length ?? 0;
      const ended = running.stdout.match(/rewrite finished successfully/g)?.length ?? 0;
      if (begun > ended) totals.duringRewrite++;
      const again = await start();
      const check = await RawConnection.open(port);
      for (const writer of writers) {
        const count = await countOf(check, writer);
        const acknowledged = writer.acknowledgedBy(killedAtMs - lossMs);
        expect(count, `kill ${kill}, ${writer.name}`).toBeGreaterThanOrEqual(acknowledged);
        expect(count, `kill ${kill}, ${writer.name}`).toBeLessThanOrEqual(writer.sent);
        const last = writer.acknowledged.at(-1)?.n ?? 0;
        totals.acknowledged += last - (writer.acknowledged[0]?.n ?? 0);
        totals.lost += Math.max(0, last - count);
      }
      // Keep the data set small, so that the checks stay fast.
      if (kill % 10 === 0) await check.call('FLUSHALL');
      check.close();
      const stopped = again.ended;
      again.child.kill(random.below(2) === 0 ? 'SIGTERM' : 'SIGKILL');
      await until(() => again.exitCode !== undefined, 'the end of the node');
      await stopped;
    }
    expect(totals.kills).toBe(kills);
    if (!all) return;
    expect(totals.duringRewrite).toBeGreaterThan(kills / 10);
    console.info(`appendfsync ${appendfsync}: ${JSON.stringify(totals)}`);
  };

  it(
    `loses no acknowledged write with appendfsync always (${killsAlways} kills)`,
    () => killRepeatedly(killsAlways, 'always', 0),
    killsAlways * 10_000,
  );

  it(
    `loses at most the last second with appendfsync everysec (${killsEverysec} kills)`,
    () => killRepeatedly(killsEverysec, 'everysec', 1000),
    killsEverysec * 10_000,
  );
});
