import { describe, expect, it } from 'vitest';
import { needs, type TestEngine } from '../../../helpers/servers/engines.ts';
import { startGroup } from '../../../helpers/servers/sentinels.ts';
import { until } from '../../../helpers/servers/servers.ts';

/** The events of one failover by a single Sentinel, with names instead of ports and ids. */
async function eventsOf(engine: TestEngine): Promise<string[]> {
  const servers: readonly TestEngine[] = ['redis-server', 'redis-server', 'redis-server'];
  await using group = await startGroup({ servers, sentinels: [engine] });
  const [sentinel] = group.sentinels;
  if (sentinel === undefined) throw new Error('no Sentinel');
  const ports = group.servers.map(({ port }) => port);
  await sentinel.client.text('SENTINEL', 'SET', 'mymaster', 'quorum', 1);
  const promoted = await group.failOver();
  // The last events add the other servers as replicas of the new master.
  const end = new RegExp(`\\+slave slave .* @ mymaster 127.0.0.1 ${promoted}$`, 'gm');
  await until(async () => sentinel.log().match(end)?.length === 2, 'the end of the failover');
  const nameOf = (port: string): string => {
    if (port === String(ports[0])) return 'OLD';
    return port === String(promoted) ? 'NEW' : 'OTHER';
  };
  const events = sentinel
    .log()
    .split('\n')
    .flatMap((line) => /[#*] ([+-][a-z-]+ .*)$/.exec(line)?.[1] ?? []);
  return events
    .slice(0, events.findLastIndex((event) => event.startsWith('+slave ')) + 1)
    .map((event) => event.replace(/\b[0-9a-f]{40}\b/g, 'ID'))
    .map((event) => event.replace(new RegExp(ports.join('|'), 'g'), nameOf));
}

describe('the events of a failover', needs('redis-server'), () => {
  it('are those of a Sentinel of redis-server', async () => {
    const [redis, ours] = [await eventsOf('redis-server'), await eventsOf('bundled')];
    // Replicas have no order in Redis.
    const sorted = (events: readonly string[]): string[] => [
      ...events.filter((event) => !event.startsWith('+slave ')),
      ...events.filter((event) => event.startsWith('+slave ')).sort(),
    ];
    expect(redis.length).toBeGreaterThan(15);
    expect(sorted(ours)).toEqual(sorted(redis));
  });
});
