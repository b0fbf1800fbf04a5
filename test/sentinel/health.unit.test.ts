import { describe, expect, it } from 'vitest';
import { rendered } from '../../src/core/render.ts';
import { shownFinding } from '../../src/events/shown-events.ts';
import { findGroupProblems } from '../../src/sentinel/health.ts';
import { away, type GroupChanges, groupWith } from '../helpers/fakes/groups.ts';

/** "severity kind: message" of each finding. */
function problemsWith(changes: GroupChanges): string[] {
  return findGroupProblems(groupWith(changes)).map(
    ({ severity, kind, message }) => `${severity} ${kind}: ${rendered(message)}`,
  );
}

const secret = (requirepass: string, masterauth: string): { settings: Map<string, string> } => ({
  settings: new Map(Object.entries({ requirepass, masterauth, masteruser: '' })),
});

describe('findGroupProblems', () => {
  it('finds nothing in a healthy group', () => {
    expect(problemsWith({})).toEqual([]);
  });

  const cases: readonly (readonly [string, GroupChanges, readonly string[]])[] = [
    [
      'a Sentinel that is gone',
      { sentinels: { 26381: away } },
      [
        'warning stale-sentinel: Sentinel 127.0.0.1:26381 does not answer, but still counts as a voter for mymaster.',
      ],
    ],
    [
      'a majority that cannot be had',
      { sentinels: { 26380: away, 26381: away } },
      [
        'error no-majority: Only 1 of 3 Sentinels of mymaster answers. No replica can be promoted: that takes 2.',
        'warning stale-sentinel: Sentinel 127.0.0.1:26380 does not answer, but still counts as a voter for mymaster.',
        'warning stale-sentinel: Sentinel 127.0.0.1:26381 does not answer, but still counts as a voter for mymaster.',
      ],
    ],
    [
      'a quorum above the number of Sentinels',
      { views: { 26379: { quorum: 4 }, 26380: { quorum: 4 }, 26381: { quorum: 4 } } },
      [
        'error no-quorum: The quorum of mymaster is 4, but only 3 Sentinels watch it. Its failure would have no consequence.',
      ],
    ],
    [
      'a quorum that the answering Sentinels cannot reach',
      {
        views: { 26379: { quorum: 3 }, 26380: { quorum: 3 } },
        sentinels: { 26381: away },
      },
      [
        'error no-quorum: The quorum of mymaster is 3, but only 2 of 3 answer. Its failure would have no consequence.',
        'warning stale-sentinel: Sentinel 127.0.0.1:26381 does not answer, but still counts as a voter for mymaster.',
      ],
    ],
    [
      'Sentinels that disagree about the master',
      { views: { 26381: { configEpoch: 1, address: { host: '127.0.0.1', port: 6380 } } } },
      [
        'error disagreement: Sentinels disagree about the master of mymaster: 127.0.0.1:6379 (epoch 0) according to 127.0.0.1:26379, 127.0.0.1:26380; 127.0.0.1:6380 (epoch 1) according to 127.0.0.1:26381.',
        'error wrong-role: Master mymaster (127.0.0.1:6380) is a replica of 127.0.0.1:6379.',
        'warning other-master: 127.0.0.1:6379 should be a replica of mymaster (127.0.0.1:6380), but is a master.',
      ],
    ],
    [
      'Sentinels that do not see each other',
      { views: { 26380: { sentinels: [] } } },
      [
        'error unknown-sentinel: Sentinel 127.0.0.1:26379 is not known to 127.0.0.1:26380.',
        'error unknown-sentinel: Sentinel 127.0.0.1:26381 is not known to 127.0.0.1:26380.',
      ],
    ],
    [
      'Sentinels with the same ID',
      { sentinels: { 26381: { id: 'id-26380' } } },
      [
        'error same-id: Sentinels 127.0.0.1:26380, 127.0.0.1:26381 have the same ID, so they ignore each other.',
      ],
    ],
    [
      'too few Sentinels',
      { ports: [26379, 26380] },
      ['warning few-sentinels: Only 2 Sentinels watch mymaster. If one fails, no replica can be promoted.'],
    ],
    [
      'a majority of the Sentinels on one host',
      { hosts: { 26381: '10.0.0.1' } },
      [
        'warning majority-at-risk: If host 127.0.0.1 fails, 2 of 3 Sentinels of mymaster fail with it. The rest is no majority, so no replica can be promoted.',
      ],
    ],
    [
      'a master that is down',
      { silent: [6379], flags: { 6379: ['s_down', 'master'] } },
      ['error master-down: Master mymaster (127.0.0.1:6379) does not answer (connection refused).'],
    ],
    [
      'a master that has failed a moment ago',
      { silent: [6379], views: { 26380: { silentMs: 3000 } } },
      ['error master-down: Master mymaster (127.0.0.1:6379) does not answer (connection refused).'],
    ],
    [
      'an announced address that only the Sentinels reach',
      { silent: [6379] },
      [
        'error unreachable-address: Master mymaster (127.0.0.1:6379) cannot be reached from here (connection refused), although the Sentinels reach it. Clients get this address from them.',
      ],
    ],
    [
      'a master that only the Sentinels cannot reach',
      { flags: { 6379: ['s_down', 'master'] } },
      [
        'error reported-down: Master mymaster (127.0.0.1:6379) answers, but is down according to 127.0.0.1:26379, 127.0.0.1:26380, 127.0.0.1:26381.',
      ],
    ],
    [
      'a replica that is gone',
      { silent: [6381], flags: { 6381: ['s_down', 'slave'] } },
      ['warning stale-replica: Replica 127.0.0.1:6381 of mymaster does not answer (connection refused).'],
    ],
    [
      'a replica that follows another master',
      { servers: { 6381: { master: { host: '127.0.0.1', port: 7777 }, replicationId: 'other' } } },
      [
        'warning other-master: 127.0.0.1:6381 should be a replica of mymaster (127.0.0.1:6379), but follows 127.0.0.1:7777.',
      ],
    ],
    [
      'a replica with priority 0 beside another',
      { servers: { 6381: { priority: 0 } } },
      ['note never-promoted: Replica 127.0.0.1:6381 is never promoted: its replica-priority is 0.'],
    ],
    [
      'replicas that all have priority 0',
      { replicas: [6380], servers: { 6380: { priority: 0 } } },
      [
        'warning no-candidate: No replica of mymaster can be promoted. 127.0.0.1:6380: its replica-priority is 0.',
      ],
    ],
    [
      'a replica whose link has been down for too long',
      { replicas: [6380], servers: { 6380: { linkUp: false, linkDownSeconds: 51 } } },
      [
        'warning no-candidate: No replica of mymaster can be promoted. 127.0.0.1:6380: it has been without its master for 51 s.',
        'warning replica-without-link: Replica 127.0.0.1:6380 has not been connected to its master 127.0.0.1:6379 for 51 s.',
      ],
    ],
    [
      'a replica that gets its copy',
      { servers: { 6380: { linkUp: false, linkDownSeconds: 2, syncing: true } } },
      ['note replica-without-link: Replica 127.0.0.1:6380 is loading the data of its master 127.0.0.1:6379.'],
    ],
    [
      'a master without replicas',
      { replicas: [] },
      [
        'warning master-without-replica: Master mymaster (127.0.0.1:6379) has no replica that could take over.',
      ],
    ],
    [
      'a wrong masterauth',
      { servers: { 6379: secret('a', 'a'), 6380: secret('a', ''), 6381: secret('a', 'a') } },
      [
        'error wrong-password: 127.0.0.1:6380 cannot replicate from 127.0.0.1:6379, 127.0.0.1:6381: its masterauth is not their password.',
      ],
    ],
    [
      'a master that could not follow its successor',
      { servers: { 6379: secret('a', ''), 6380: secret('a', 'a'), 6381: secret('a', 'a') } },
      [
        'warning wrong-password: 127.0.0.1:6379 cannot replicate from 127.0.0.1:6380, 127.0.0.1:6381 after a failover: its masterauth is not their password.',
      ],
    ],
    [
      'settings that differ',
      { views: { 26381: { downAfterMs: 30_000 } } },
      [
        'warning configuration-drift: The Sentinels of mymaster have different values of down-after-milliseconds: 5000 on 127.0.0.1:26379, 127.0.0.1:26380; 30000 on 127.0.0.1:26381.',
      ],
    ],
  ];

  it.each(cases)('reports %s', (_, changes, expected) => {
    expect(problemsWith(changes)).toEqual(expected);
  });

  it('accepts a replica of a replica', () => {
    const chained = { master: { host: '127.0.0.1', port: 6380 } };
    expect(problemsWith({ servers: { 6381: chained } })).toEqual([]);
  });

  it('gives a remedy for every error and warning', () => {
    const findings = cases.flatMap(([, changes]) => findGroupProblems(groupWith(changes)));
    const without = findings.filter(({ severity, cure }) => severity !== 'note' && cure === undefined);
    expect([...new Set(without.map(({ kind }) => kind))]).toEqual(['no-candidate']);
  });
});

it('names what Sentinels discard if they promote a replica that has only loaded a file', () => {
  const dead = { silent: [6379], flags: { 6379: ['master', 's_down'] } };
  const cures = (linkDownSeconds: number): string =>
    findGroupProblems(groupWith({ ...dead, servers: { 6380: { linkUp: false, linkDownSeconds } } }))
      .map(shownFinding)
      .map(({ kind, cure }) => `${kind}: ${cure}`)
      .join('\n');
  expect(cures(-1)).toMatch(
    /master-down: .*Copy its files.*\nunknown-age: Start 127.0.0.1:6379 with its data/,
  );
  expect(cures(3)).not.toContain('files');
});
