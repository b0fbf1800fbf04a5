import { beforeEach, describe, expect, it } from 'vitest';
import { readInfo } from '../../../../src/node/sentinel/machine/info-fields.ts';
import type { Master, Replica } from '../../../../src/node/sentinel/machine/instances.ts';
import { addReplica } from '../../../../src/node/sentinel/machine/registry.ts';
import { selectReplica } from '../../../../src/node/sentinel/machine/selection.ts';
import { PONG, TestHost } from './test-host.ts';

describe('the replica to promote', () => {
  let host: TestHost;
  let master: Master;
  let replicas: readonly Replica[];
  beforeEach(() => {
    host = new TestHost();
    master = host.watch();
    replicas = ['10.0.0.2', '10.0.0.3'].map((ip) => addReplica(host.core, master, ip, 6379) as Replica);
    host.run(300, ({ purpose }) => (purpose === 'ping' ? PONG : undefined));
    for (const replica of replicas) replica.infoMs = host.core.nowMs;
  });

  const selected = (): string | undefined =>
    selectReplica(master, host.core.periods, host.core.nowMs)?.address.ip;
  const change = (index: number, values: Partial<Replica>): void => {
    Object.assign(replicas[index] as Replica, values);
  };

  it('has the lowest priority number, then the largest offset, then the first run ID', () => {
    change(0, { runId: 'b' });
    change(1, { runId: 'a' });
    expect(selected()).toBe('10.0.0.3');
    change(1, { runId: '' });
    expect(selected()).toBe('10.0.0.2');
    change(1, { offset: 5 });
    expect(selected()).toBe('10.0.0.3');
    change(0, { priority: 10 });
    expect(selected()).toBe('10.0.0.2');
  });

  it('has a priority other than 0, answers, and has recent data', () => {
    change(0, { priority: 0 });
    expect(selected()).toBe('10.0.0.3');
    change(1, { isSubjectivelyDown: true });
    expect(selected()).toBeUndefined();
    change(1, { isSubjectivelyDown: false, infoMs: host.core.nowMs - 31_000 });
    expect(selected()).toBeUndefined();
    change(1, { infoMs: host.core.nowMs, masterLinkDownMs: 10_001 });
    expect(selected()).toBeUndefined();
    Object.assign(master, { isSubjectivelyDown: true, subjectivelyDownMs: host.core.nowMs - 1 });
    expect(selected()).toBe('10.0.0.3');
  });
});

describe('an INFO reply', () => {
  it('is read, with the replicas of a master in both formats', () => {
    const runId = 'f'.repeat(40);
    const lines = [
      '# Replication',
      `run_id:${runId}`,
      'role:master',
      'connected_slaves:2',
      'slave0:ip=10.0.0.2,port=6380,state=online,offset=14,lag=0',
      'slave1:10.0.0.3,6381,online',
      'slave_priority:7',
    ];
    expect(readInfo(lines.join('\r\n'))).toMatchObject({
      runId,
      role: 'master',
      replicas: [
        { host: '10.0.0.2', port: 6380 },
        { host: '10.0.0.3', port: 6381 },
      ],
      priority: 7,
      masterLinkDownMs: 0,
    });
  });

  it('of a replica names its master', () => {
    const lines = [
      'role:slave',
      'master_host:10.0.0.1',
      'master_port:6379',
      'master_link_status:down',
      'master_link_down_since_seconds:3',
      'slave_repl_offset:99',
      'replica_announced:0',
    ];
    expect(readInfo(lines.join('\r\n'))).toMatchObject({
      role: 'slave',
      masterHost: '10.0.0.1',
      masterPort: 6379,
      masterLinkIsUp: false,
      masterLinkDownMs: 3000,
      offset: 99,
      isAnnounced: false,
    });
  });
});
