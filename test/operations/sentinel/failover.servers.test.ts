import { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { expectDone, signalled, trib } from '../../helpers/programs/run.ts';
import { describeOn, needs } from '../../helpers/servers/engines.ts';
import { type LiveGroup, startGroup } from '../../helpers/servers/live-group.ts';
import { until } from '../../helpers/servers/servers.ts';

/** Writes one key after another through the Sentinels, and remembers those that were acknowledged. */
class Writer {
  readonly written: string[] = [];
  readonly #client: Redis;
  #ends = false;
  readonly #running: Promise<void>;

  constructor({ sentinels }: LiveGroup) {
    this.#client = new Redis({
      sentinels: sentinels.map((port) => ({ host: '127.0.0.1', port })),
      name: 'mymaster',
      maxRetriesPerRequest: 0,
      // A repeated write would hide that the first one was lost.
      autoResendUnfulfilledCommands: false,
    });
    this.#client.on('error', () => {});
    this.#running = this.#write();
  }

  async end(): Promise<void> {
    this.#ends = true;
    await this.#running;
    this.#client.disconnect();
  }

  /** Keys that were acknowledged and do not exist. */
  async missing(): Promise<string[]> {
    const found = await this.#client.mget(this.written);
    return this.written.filter((_, index) => found[index] === null);
  }

  async #write(): Promise<void> {
    for (let number = 0; !this.#ends; number++) {
      const key = `key:${number}`;
      const reply = await this.#client.set(key, 'value').catch(() => undefined);
      if (reply === 'OK') this.written.push(key);
    }
  }
}

it(
  'Servers start again with their keys, settings and users after a failover',
  needs('redis-server'),
  async () => {
    await using group = await startGroup({
      servers: ['redis-server', 'redis-server'],
      sentinels: ['redis-server'],
      quorum: 1,
      downAfterMs: 30_000,
    });
    const [[old, chosen], [sentinel]] = [group.servers, group.sentinels];
    const onAll = (line: string) =>
      Promise.all(group.servers.map((port) => group.call(port, ...line.split(' '))));
    const state = () =>
      Promise.all(['GET a', 'ACL USERS', 'CONFIG GET maxmemory', 'CONFIG GET replica-priority'].map(onAll));
    await group.call(sentinel, 'SENTINEL', 'DEBUG', 'info-period', '500');
    await group.call(old, 'SET', 'a', '1');
    await until(async () => (await onAll('DBSIZE')).join() === '1,1', 'the copy');
    for (const line of ['ACL SETUSER app on >sesame', 'CONFIG SET maxmemory 100mb', 'SAVE'])
      await onAll(line);
    const before = await state();
    const output = await expectDone('failover', group.at(sentinel), group.at(chosen));
    expect(output.match(/does not start again|is the master of/g)).toEqual([
      'does not start again',
      'is the master of',
    ]);
    for (const port of [sentinel, old, chosen]) await group.kill(port);
    group.servers.forEach(group.restart);
    await expect.poll(state, { timeout: 30_000 }).toEqual(before);
    expect((await onAll('ROLE')).map((reply) => /\w+/.exec(reply)?.[0])).toEqual(['slave', 'master']);
  },
);

describeOn(['redis-server', 'valkey-9'], (engine) => {
  let group: LiveGroup;
  /** Sentinels learn of a priority at this interval. One engine shows that trib waits for the default. */
  const infoPeriodMs = engine === 'redis-server' ? '10000' : '2000';
  const infoEvery = (ms: string): Promise<unknown> =>
    Promise.all(group.sentinels.map((port) => group.call(port, 'SENTINEL', 'DEBUG', 'info-period', ms)));
  beforeAll(async () => {
    group = await startGroup({
      servers: [engine, engine, engine],
      sentinels: [engine, engine, engine],
      downAfterMs: 3000,
    });
    await infoEvery(infoPeriodMs);
  });
  afterAll(() => group?.stop());

  const masterPort = async (): Promise<number> => {
    const { stdout } = await trib(['nodes', group.at(group.sentinels[0]), '--json']);
    return JSON.parse(stdout).masters[0].port;
  };

  it('a failover that Sentinels choose loses no write', async () => {
    const [first = 0] = group.servers;
    const writer = new Writer(group);
    await until(() => writer.written.length > 100, 'writes');
    const { code, stderr } = await trib(['failover', group.at(group.sentinels[1])]);
    expect([code, stderr]).toEqual([0, '']);
    const before = writer.written.length;
    await until(() => writer.written.length > before + 100, 'writes to the new master');
    expect(await writer.missing()).toEqual([]);
    await writer.end();
    expect(await masterPort()).not.toBe(first);
    expect(await group.call(first, 'ROLE')).toMatch(/^slave/);
  });

  it('a named replica is promoted, and all priorities are restored', async () => {
    const master = await masterPort();
    const replicas = group.servers.filter((port) => port !== master);
    const [chosen, other] = replicas;
    await group.call(other, 'CONFIG', 'SET', 'replica-priority', '1');
    const { code, stdout } = await trib(['failover', group.at(group.sentinels[0]), group.at(chosen)]);
    expect([code, stdout]).toEqual([
      0,
      expect.stringContaining(`${group.at(chosen)} is the master of mymaster`),
    ]);
    expect(await masterPort()).toBe(chosen);
    const priorities = await Promise.all(
      [chosen, other].map((port) => group.call(port, 'CONFIG', 'GET', 'replica-priority')),
    );
    expect(priorities.map((reply) => /\d+/.exec(reply)?.[0])).toEqual(['100', '1']);
    await group.call(other, 'CONFIG', 'SET', 'replica-priority', '100');
  });

  it('an interrupted failover restores the priorities and promotes nothing', async () => {
    const master = await masterPort();
    const chosen = group.servers.find((port) => port !== master);
    const priority = async (): Promise<string | undefined> =>
      /\d+/.exec(await group.call(chosen, 'CONFIG', 'GET', 'replica-priority'))?.[0];
    // The Sentinels must not notice the priority before the signal. While a replica is not connected to its master,
    // they ask it every second, whatever the period. The test before this one has changed the priorities, too.
    await until(async () => {
      const lists = await Promise.all(
        group.sentinels.map((port) => group.call(port, 'SENTINEL', 'REPLICAS', 'mymaster')),
      );
      return lists.every((list) => /(?:master-link-status,ok.*?slave-priority,100,.*?){2}/.test(list));
    }, 'replicas that are connected and have the same priority');
    await infoEvery('600000');
    const words = ['failover', group.at(group.sentinels[0]), group.at(chosen)];
    const { code, stdout } = await signalled(words, 'SIGINT', async () => (await priority()) === '1');
    expect([code, stdout]).toEqual([130, expect.stringMatching(/\[NOTE\] Nothing was promoted\.\n$/)]);
    expect([await priority(), await masterPort()]).toEqual(['100', master]);
    await infoEvery(infoPeriodMs);
  });

  it('refuses what the Sentinels would not do', async () => {
    const seed = group.at(group.sentinels[0]);
    const master = await masterPort();
    const replica = group.servers.find((port) => port !== master);
    const refusal = async (...words: string[]): Promise<unknown[]> => {
      const { code, stderr } = await trib(['failover', seed, ...words]);
      return [code, stderr.split('\n')[0]];
    };
    expect(await refusal(group.at(master))).toEqual([
      2,
      `${group.at(master)} is the master of mymaster; name the replica to promote.`,
    ]);
    expect(await refusal('--master', 'other')).toEqual([2, 'The Sentinels watch no master named "other".']);
    expect(await refusal('--plan', 'plan.json')).toEqual([
      2,
      'A failover by Sentinels has no plan to save. Leave out --plan.',
    ]);
    await group.call(replica, 'CONFIG', 'SET', 'replica-priority', '0');
    expect(await refusal(group.at(replica))).toEqual([
      5,
      `The Sentinels would not promote ${group.at(replica)}: its replica-priority is 0.`,
    ]);
  });
});

describeOn(['redis-server'], (engine) => {
  it('several masters are all shown, and a failover needs the name of one', async () => {
    await using group = await startGroup({
      names: ['cache', 'sessions'],
      servers: [engine, engine],
      sentinels: [engine, engine, engine],
    });
    const seed = group.at(group.sentinels[0]);
    const checked = await trib(['check', seed]);
    expect([checked.code, checked.stdout]).toEqual([0, expect.stringMatching(/^cache: .*\nsessions: /m)]);
    const { code, stderr } = await trib(['failover', seed]);
    expect([code, stderr]).toEqual([
      2,
      'The Sentinels watch 2 masters: cache, sessions.\nChoose one with --master NAME.\n',
    ]);
    expect((await trib(['failover', seed, '--master', 'sessions'])).code).toBe(0);
    const { masters } = JSON.parse((await trib(['nodes', seed, '--json'])).stdout);
    expect(masters.map(({ port }: { port: number }) => port)).toEqual([group.servers[0], group.servers[3]]);
  });
});

describeOn(['redis-6'], (engine) => {
  it('warns with --force that the master cannot pause writes', async () => {
    await using group = await startGroup({ servers: [engine, engine], sentinels: [engine, engine, engine] });
    const { code, stdout } = await trib(['failover', group.at(group.sentinels[0]), '--force']);
    expect([code, group.normalise(stdout)]).toEqual([
      0,
      expect.stringContaining('[WARNING] Writes to master during the failover may be lost'),
    ]);
    expect(await group.call(group.servers[0], 'ROLE')).toMatch(/^slave/);
  });
});
