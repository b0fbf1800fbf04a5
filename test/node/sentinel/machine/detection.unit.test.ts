import { beforeEach, describe, expect, it } from 'vitest';
import { type Reply, ReplyError } from '../../../../src/client/command.ts';
import type { Request } from '../../../../src/node/sentinel/machine/link.ts';
import { helloOf, infoReply, PONG, TestHost } from './test-host.ts';

const first = 'a'.repeat(40);

/** Answers PING, INFO and all others. */
const answers =
  (ping: Reply, info: Reply = infoReply()) =>
  ({ purpose }: Request): Reply => {
    if (purpose === 'ping') return ping;
    return purpose === 'info' ? info : 1;
  };

const healthy = answers(PONG);

let host: TestHost;
beforeEach(() => {
  host = new TestHost();
});

describe('detection of failures', () => {
  it('reports a silent master as down, and as up again', () => {
    const master = host.watch('mymaster', '10.0.0.1', 1);
    host.run(2000, healthy);
    expect(host.takeEvents()).toEqual([]);
    host.run(2000);
    expect(master).toMatchObject({ isSubjectivelyDown: true, isObjectivelyDown: true });
    expect(host.takeEvents().slice(0, 2)).toEqual([
      '+sdown master mymaster 10.0.0.1 6379',
      '+odown master mymaster 10.0.0.1 6379 #quorum 1/1',
    ]);
    host.run(1500, healthy);
    expect(host.takeEvents()).toContain('-odown master mymaster 10.0.0.1 6379');
    expect(master.isSubjectivelyDown).toBe(false);
  });

  it('ends a script that keeps a server busy', () => {
    const master = host.watch('mymaster', '10.0.0.1', 9);
    const kills: string[] = [];
    host.run(5000, (request) => {
      if (request.args[0] === 'SCRIPT') kills.push(request.args.join(' '));
      return answers(new ReplyError('BUSY Redis is busy running a script.'))(request);
    });
    expect(kills).toEqual(['SCRIPT KILL']);
    expect(master.isSubjectivelyDown).toBe(true);
  });

  it('counts a master that loads its data as up, but not one that refuses PING', () => {
    const master = host.watch('mymaster', '10.0.0.1', 9);
    host.run(3000, answers(new ReplyError('LOADING Redis is loading the dataset in memory')));
    expect(master.isSubjectivelyDown).toBe(false);
    host.run(3000, answers(new ReplyError('MISCONF Redis is configured to save RDB snapshots')));
    expect(master.isSubjectivelyDown).toBe(true);
  });

  it('reports a master as down that is a replica now', () => {
    const master = host.watch('mymaster', '10.0.0.1', 9);
    host.run(1000, healthy);
    host.run(20_000, answers(PONG, infoReply('10.0.0.2')));
    expect(master).toMatchObject({ roleReported: 'slave', isSubjectivelyDown: false });
    host.run(13_000, answers(PONG, infoReply('10.0.0.2')));
    expect(master.isSubjectivelyDown).toBe(true);
  });

  it('reports a master as down that takes too long to restart', () => {
    const master = host.watch('mymaster', '10.0.0.1', 9);
    master.rebootDownAfterMs = 3000;
    const info = (runId: string): Buffer => infoReply(undefined, [`run_id:${runId.repeat(40)}`]);
    host.run(1000, answers(PONG, info('1')));
    const loading = answers(new ReplyError('LOADING Redis is loading the dataset in memory'), info('2'));
    host.run(11_000, loading);
    expect(host.events).toContain('+reboot master mymaster 10.0.0.1 6379');
    host.run(3500, loading);
    expect(master.isSubjectivelyDown).toBe(true);
    host.run(1500, answers(PONG, info('2')));
    expect(master.isSubjectivelyDown).toBe(false);
  });

  it('does not act in TILT mode, and leaves it after 30 s', () => {
    host.watch('mymaster', '10.0.0.1', 1);
    host.run(1000, healthy);
    host.clock.run(5000);
    host.run(29_000);
    expect(host.takeEvents()).toEqual(['+tilt #tilt mode entered']);
    host.run(2000);
    expect(host.takeEvents().slice(0, 2)).toEqual([
      '-tilt #tilt mode exited',
      '+sdown master mymaster 10.0.0.1 6379',
    ]);
  });

  it('asks the other Sentinels every second while the master is down', () => {
    const master = host.watch();
    host.machine.start();
    host.machine.hello(helloOf(first));
    const peer = master.sentinels.get(first);
    const questions: string[] = [];
    host.run(5000, (request) => {
      if (request.instance === master) return undefined;
      if (request.purpose !== 'is-master-down') return PONG;
      questions.push(request.args.join(' '));
      return [0, Buffer.from('*'), 0];
    });
    expect(new Set(questions)).toEqual(new Set(['SENTINEL is-master-down-by-addr 10.0.0.1 6379 0 *']));
    expect(questions.length).toBeGreaterThanOrEqual(3);
    expect(questions.length).toBeLessThanOrEqual(6);
    expect(peer?.reportsMasterDown).toBe(false);
    expect(master.isObjectivelyDown).toBe(false);
  });
});

describe('connections', () => {
  it('to a Sentinel are shared by all masters that it watches', () => {
    const masters = [host.watch(), host.watch('other', '10.0.0.9')];
    host.machine.hello(helloOf(first));
    host.machine.hello(helloOf(first, { master: 'other', masterIp: '10.0.0.9' }));
    host.run(300);
    const toSentinel = host.connections.filter(({ link }) => !link.hasPubsub);
    expect(toSentinel).toHaveLength(1);
    expect(toSentinel[0]?.link.owners).toBe(2);
    host.machine.remove('other');
    expect(host.closed).not.toContain(toSentinel[0]);
    host.machine.remove('mymaster');
    expect(host.closed).toContain(toSentinel[0]);
    expect(masters.every(({ isRemoved }) => isRemoved)).toBe(true);
  });

  it('log in and use renamed commands', () => {
    const master = host.watch();
    host.machine.set('mymaster', ['auth-user', 'u', 'auth-pass', 'secret', 'rename-command', 'ping', 'PONG']);
    host.run(100);
    expect(host.sentTo(master)).toEqual(['AUTH u secret', 'PONG', 'AUTH u secret', 'INFO']);
    expect(host.events).toEqual([
      '+set master mymaster 10.0.0.1 6379 auth-user u',
      '+set master mymaster 10.0.0.1 6379 auth-pass ******',
      '+set master mymaster 10.0.0.1 6379 rename-command ping PONG',
    ]);
  });

  it('count as missing if the server refuses SUBSCRIBE', () => {
    const master = host.watch();
    host.run(200, ({ purpose }) => {
      return purpose === 'subscribe' ? new ReplyError('NOAUTH Authentication required.') : undefined;
    });
    expect(master.link.isDisconnected).toBe(true);
  });
});
