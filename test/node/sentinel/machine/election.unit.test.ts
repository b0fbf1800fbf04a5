import { describe, expect, it } from 'vitest';
import { helloOf, TestHost } from './test-host.ts';

const [first, second] = ['a'.repeat(40), 'b'.repeat(40)];

describe('votes of a Sentinel', () => {
  const ask = (host: TestHost, epoch: number, candidate: string) =>
    host.machine.isMasterDown('10.0.0.1', 6379, epoch, candidate);

  it('are cast once per epoch, and never for an older one', () => {
    const host = new TestHost();
    host.watch();
    expect(ask(host, 3, first)).toEqual({ isDown: false, leader: first, leaderEpoch: 3 });
    expect(ask(host, 3, second)).toMatchObject({ leader: first, leaderEpoch: 3 });
    expect(ask(host, 2, second)).toMatchObject({ leader: first, leaderEpoch: 3 });
    expect(ask(host, 4, second)).toMatchObject({ leader: second, leaderEpoch: 4 });
    expect(ask(host, 2 ** 62, first)).toEqual({ isDown: false, leader: '*', leaderEpoch: 0 });
    expect(host.takeEvents()).toEqual([
      '+new-epoch 3',
      `+vote-for-leader ${first} 3`,
      '+new-epoch 4',
      `+vote-for-leader ${second} 4`,
    ]);
  });

  it('are sent only after they were saved', () => {
    const host = new TestHost();
    host.watch();
    host.savesFail = true;
    expect(ask(host, 3, first).leader).toBe('*');
    expect(ask(host, 3, first).leader).toBe('*');
    host.savesFail = false;
    expect(ask(host, 3, second)).toMatchObject({ leader: first, leaderEpoch: 3 });
  });

  it('are not repeated after a restart', () => {
    const host = new TestHost();
    const master = host.watch();
    master.leaderEpoch = 3;
    host.core.currentEpoch = 3;
    expect(ask(host, 3, second)).toMatchObject({ leader: '*', leaderEpoch: 3 });
  });

  it('go to no candidate if the sender only asks for the state, or for another master', () => {
    const host = new TestHost();
    host.watch().isSubjectivelyDown = true;
    expect(ask(host, 3, '*')).toEqual({ isDown: true, leader: '*', leaderEpoch: 0 });
    expect(host.machine.isMasterDown('10.0.0.1', 1, 3, first)).toEqual({
      isDown: false,
      leader: '*',
      leaderEpoch: 0,
    });
    expect(host.core.currentEpoch).toBe(0);
  });

  it('delay the own failover', () => {
    const host = new TestHost();
    const master = host.watch();
    host.machine.start();
    host.machine.hello(helloOf(first));
    ask(host, 1, first);
    master.quorum = 1;
    master.failoverTimeoutMs = 5000;
    host.run(9000);
    expect(host.events.some((event) => event.startsWith('+odown'))).toBe(true);
    expect(host.events.some((event) => event.startsWith('+try-failover'))).toBe(false);
    expect(host.logged.join('\n')).toMatch(
      /Next failover delay: I will not start a failover before \w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d 20\d\d/,
    );
    host.run(4000);
    expect(host.events.some((event) => event.startsWith('+try-failover'))).toBe(true);
  });
});
