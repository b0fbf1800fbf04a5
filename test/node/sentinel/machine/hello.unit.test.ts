import { beforeEach, describe, expect, it } from 'vitest';
import type { Master } from '../../../../src/node/sentinel/machine/instances.ts';
import { helloOf, TestHost } from './test-host.ts';

const [first, second] = ['a'.repeat(40), 'b'.repeat(40)];

describe('hello messages', () => {
  let host: TestHost;
  let master: Master;
  beforeEach(() => {
    host = new TestHost();
    master = host.watch();
    host.machine.start();
    host.takeEvents();
    host.saves = 0;
  });

  it('introduce another Sentinel', () => {
    host.machine.hello(helloOf(first));
    host.machine.hello(helloOf(first));
    expect(host.takeEvents()).toEqual([
      `+sentinel sentinel ${first} 10.0.1.2 26379 @ mymaster 10.0.0.1 6379`,
    ]);
    expect([...master.sentinels.keys()]).toEqual([first]);
    expect(host.saves).toBe(1);
  });

  it('of this Sentinel, of unknown masters and with invalid values are ignored', () => {
    host.machine.hello(helloOf(host.core.id));
    host.machine.hello(helloOf(first, { master: 'other' }));
    host.machine.hello(helloOf(first, { epoch: '18446744073709551615' }));
    host.machine.hello(helloOf(first, { config: -1 }));
    host.machine.hello(`${helloOf(first)},9`);
    host.machine.hello('');
    expect(host.takeEvents()).toEqual([]);
    expect(host.core.currentEpoch).toBe(0);
  });

  it('move a Sentinel to another address, for all masters', () => {
    const other = host.watch('other', '10.0.0.9');
    host.machine.hello(helloOf(first));
    host.machine.hello(helloOf(first, { master: 'other', masterIp: '10.0.0.9' }));
    host.takeEvents();
    host.machine.hello(helloOf(first, { ip: '10.0.1.7' }));
    const moved = `sentinel ${first} 10.0.1.7 26379 @ mymaster 10.0.0.1 6379`;
    expect(host.takeEvents()).toEqual([
      `+sentinel-address-switch master mymaster 10.0.0.1 6379 ip 10.0.1.7 port 26379 for ${first}`,
      `+sentinel-address-update ${moved} 1 additional matching instances`,
    ]);
    expect(other.sentinels.get(first)?.address.ip).toBe('10.0.1.7');
    expect(master.sentinels.get(first)?.link).toBe(other.sentinels.get(first)?.link);
  });

  it('replace a Sentinel that has the same address and another id', () => {
    host.machine.hello(helloOf(first));
    host.takeEvents();
    host.machine.hello(helloOf(second));
    expect(host.takeEvents()).toEqual([
      `+sentinel-invalid-addr sentinel ${first} 10.0.1.2 26379 @ mymaster 10.0.0.1 6379`,
      `+sentinel sentinel ${second} 10.0.1.2 26379 @ mymaster 10.0.0.1 6379`,
    ]);
    expect([...master.sentinels.keys()]).toEqual([second]);
  });

  it('raise the epoch, and name a new master', () => {
    master.clientReconfigScript = '/bin/reconfigure';
    host.machine.hello(helloOf(first));
    host.takeEvents();
    host.machine.hello(helloOf(first, { epoch: 4, config: 4, masterIp: '10.0.0.2' }));
    expect(host.takeEvents()).toEqual([
      '+new-epoch 4',
      `+config-update-from sentinel ${first} 10.0.1.2 26379 @ mymaster 10.0.0.1 6379`,
      '+switch-master mymaster 10.0.0.1 6379 10.0.0.2 6379',
      '+slave slave 10.0.0.1:6379 10.0.0.1 6379 @ mymaster 10.0.0.2 6379',
    ]);
    expect(host.scripts).toEqual(['/bin/reconfigure mymaster observer start 10.0.0.1 6379 10.0.0.2 6379']);
    host.machine.hello(helloOf(first, { epoch: 4, config: 3, masterIp: '10.0.0.1' }));
    expect(master.address.ip).toBe('10.0.0.2');
  });

  it('with a host name that is unknown are applied when it is resolved', () => {
    host.core.settings.resolveHostnames = true;
    host.machine.hello(helloOf(first, { config: 4, masterIp: 'redis-2' }));
    expect(master).toMatchObject({ configEpoch: 0, address: { ip: '10.0.0.1' } });
    host.names.set('redis-2', '10.0.0.2');
    host.machine.hello(helloOf(first, { config: 4, masterIp: 'redis-2' }));
    expect(master).toMatchObject({ configEpoch: 4, address: { ip: '10.0.0.2', host: 'redis-2' } });
  });

  it('with the same epoch and another master win only if the own master is down', () => {
    host.machine.hello(helloOf(first, { config: 4, masterIp: '10.0.0.2' }));
    host.machine.hello(helloOf(first, { config: 4, masterIp: '10.0.0.3' }));
    expect(master.address.ip).toBe('10.0.0.2');
    master.isSubjectivelyDown = true;
    host.machine.hello(helloOf(first, { config: 4, masterIp: '10.0.0.3' }));
    expect(master.address.ip).toBe('10.0.0.3');
  });
});
