import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../src/core/ports.ts';
import { systemRandom } from '../../../src/core/random.ts';
import { Authority } from '../../helpers/servers/certificates.ts';
import { needs, type TestEngine } from '../../helpers/servers/engines.ts';
import { startSentinel, type TestSentinel } from '../../helpers/servers/sentinels.ts';
import { until, untilShown } from '../../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../../helpers/servers/standalone.ts';

const user = ['sentinel', 'on', '>secret', 'allchannels', '+@all'];

describe('Sentinels and servers with TLS, users and passwords', needs('redis-server'), () => {
  let authority: Authority;
  const servers: Standalone[] = [];
  let sentinels: readonly TestSentinel[] = [];

  beforeAll(async () => {
    authority = new Authority();
    const { cert, key } = authority.sign('node');
    const ports = await freePorts(5, systemRandom);
    const directives = (port = 0): [string, string][] => [
      ['tls-port', String(port)],
      ['tls-replication', 'yes'],
      ['tls-cert-file', cert],
      ['tls-key-file', key],
      ['tls-ca-cert-file', authority.cert],
    ];
    for (const [index, engine] of (['bundled', 'redis-server'] as const).entries()) {
      const argv = directives(ports[index]).flatMap(([name, value]) => [`--${name}`, value]);
      if (index > 0) argv.push('--replicaof', '127.0.0.1', String(ports[0]));
      const server = await startStandalone(engine, argv);
      await server.client.text('ACL', 'SETUSER', ...user);
      servers.push(server);
    }
    await until(async () => (await servers[0]?.info('connected_slaves')) === '1', 'the replica');
    for (const { client } of servers) {
      await client.text('CONFIG', 'SET', 'masteruser', 'sentinel', 'masterauth', 'secret');
      await client.text('AUTH', 'sentinel', 'secret');
      await client.text('ACL', 'SETUSER', 'default', 'off');
    }
    const engines: readonly TestEngine[] = ['bundled', 'redis-server', 'bundled'];
    sentinels = await Promise.all(
      engines.map((engine, index) =>
        startSentinel(engine, [
          ...directives(ports[index + 2]).map((words) => words.join(' ')),
          `user ${user.join(' ')}`,
          'sentinel sentinel-user sentinel',
          'sentinel sentinel-pass secret',
          `sentinel monitor mymaster 127.0.0.1 ${ports[0]} 2`,
          'sentinel auth-user mymaster sentinel',
          'sentinel auth-pass mymaster secret',
        ]),
      ),
    );
    for (const { client } of sentinels) {
      await client.text('AUTH', 'sentinel', 'secret');
      await client.text('ACL', 'SETUSER', 'default', 'off');
    }
  });
  afterAll(async () => {
    await Promise.all([...sentinels, ...servers].map((each) => each.stop()));
    authority.remove();
  });

  it('reach each other, and fail over', async () => {
    for (const { client } of sentinels) {
      await untilShown(() => client.call('SENTINEL', 'CKQUORUM', 'mymaster'), /^OK 3 usable/);
      await untilShown(() => client.call('SENTINEL', 'REPLICAS', 'mymaster'), /master-link-status,ok/);
    }
    const [first] = sentinels;
    const before = await first?.instance('MASTER', 'mymaster');
    expect(await first?.client.text('SENTINEL', 'FAILOVER', 'mymaster')).toBe('OK');
    for (const sentinel of sentinels)
      await until(
        async () => (await sentinel.instance('MASTER', 'mymaster'))['port'] !== before?.['port'],
        'the new master',
      );
  });
});
