import { describe, expect, it } from 'vitest';
import type { Master } from '../../../../src/node/sentinel/machine/instances.ts';
import { infoReply, PONG, TestHost } from './test-host.ts';

function watchByName(host: TestHost): Master {
  host.names.set('redis-1', '10.0.0.1');
  host.core.settings.resolveHostnames = true;
  expect(host.machine.monitor('mymaster', 'redis-1', 6379, 2)).toBeUndefined();
  return host.core.masters.get('mymaster') as Master;
}

describe('host names', () => {
  it('are refused without resolve-hostnames, or if they are unknown', () => {
    const host = new TestHost();
    const refusal = 'ERR Invalid IP address or hostname specified';
    host.names.set('redis-1', '10.0.0.1');
    expect(host.machine.monitor('mymaster', 'redis-1', 6379, 2)).toBe(refusal);
    host.core.settings.resolveHostnames = true;
    expect(host.machine.monitor('mymaster', 'redis-2', 6379, 2)).toBe(refusal);
    expect(host.core.masters.size).toBe(0);
  });

  it('are announced only with announce-hostnames', () => {
    const host = new TestHost();
    watchByName(host);
    host.machine.configSet('announce-hostnames', 'yes');
    host.machine.set('mymaster', ['quorum', '3']);
    expect(host.events).toEqual([
      '+monitor master mymaster 10.0.0.1 6379 quorum 2',
      '+set master mymaster redis-1 6379 quorum 3',
    ]);
  });

  it('are resolved again when a connection is opened', () => {
    const host = new TestHost();
    const master = watchByName(host);
    host.run(300, () => PONG);
    host.names.set('redis-1', '10.0.0.7');
    const [commands] = host.connections;
    if (commands !== undefined) host.machine.disconnected(commands);
    host.run(1500, () => PONG);
    expect(master.address).toEqual({ host: 'redis-1', ip: '10.0.0.7', port: 6379 });
  });

  it('in INFO mean the same replica as its IP address', () => {
    const host = new TestHost();
    const master = watchByName(host);
    const info = (address: string): Buffer =>
      infoReply(undefined, [`slave0:ip=${address},port=6379,state=online`]);
    host.names.set('redis-2', '10.0.0.2');
    host.run(300, ({ purpose }) => (purpose === 'info' ? info('redis-2') : PONG));
    host.run(11_000, ({ purpose }) => (purpose === 'info' ? info('10.0.0.2') : PONG));
    expect([...master.replicas.keys()]).toEqual(['10.0.0.2:6379']);
  });
});
