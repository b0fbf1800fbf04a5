const { Redis } = require('ioredis');
const { startCluster } = require('trib/testing');

let cluster;
beforeAll(async () => {
  cluster = await startCluster();
});
afterAll(() => cluster.stop());

test('jest has a cluster in a CommonJS module', async () => {
  const redis = new Redis.Cluster(cluster.addresses);
  expect(await redis.set('user:42', 'Ada')).toBe('OK');
  expect(await redis.eval('return redis.call("get", KEYS[1])', 1, 'user:42')).toBe('Ada');
  redis.disconnect();
});

test('nodes keep real timers, also if they are loaded under fake ones', async () => {
  jest.useFakeTimers();
  jest.resetModules();
  const server = await require('trib/testing').startServer({ password: 'secret', tls: true });
  for (const node of [server, cluster.masterOf('k')]) {
    await node.call('SET', 'k', 'v', 'PX', 10);
    await node.call('BLPOP', '{k}list', 0.05);
    expect(await node.call('GET', 'k')).toBeNull();
  }
  await server.stop();
  jest.useRealTimers();
}, 60_000);
