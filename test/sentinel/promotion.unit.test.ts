import { describe, expect, it } from 'vitest';
import { rendered } from '../../src/core/render.ts';
import { shownFinding } from '../../src/events/shown-events.ts';
import { contendersAmong } from '../../src/sentinel/copies.ts';
import { type MasterView, nameOf, type WatchedMaster } from '../../src/sentinel/group.ts';
import { findGroupProblems } from '../../src/sentinel/health.ts';
import { judgeAge } from '../../src/sentinel/promotion.ts';
import { asAnnounced } from '../../src/sentinel/switch.ts';
import { type GroupChanges, groupWith } from '../helpers/fakes/groups.ts';

const unlinked = (linkDownSeconds: number, offset = 1000) => ({ linkUp: false, linkDownSeconds, offset });
const since = (replicationId: string, endOffset: number) => ({ former: { replicationId, endOffset } });
const dead = { silent: [6379], flags: { 6379: ['master', 's_down'] } };

describe('a forced promotion of the replica on 6380', () => {
  const judge = (changes: GroupChanges, isAllowed = false): string | undefined => {
    const group = groupWith(changes);
    const watched = group.masters[0] as WatchedMaster;
    const warning = judgeAge(group, watched, watched.replicas.slice(0, 1), isAllowed);
    return warning && rendered(warning);
  };

  it.each<[string, GroupChanges]>([
    ['has not been connected', { ...dead, servers: { 6380: unlinked(-1) } }],
    ['discards the last 600 bytes', { servers: { 6380: unlinked(3, 400) } }],
    ['discards the 900 of', { servers: { 6381: { ...unlinked(3), replicationId: 'old', keyCount: 900 } } }],
    ['lost its link 8 s before', { ...dead, replicas: [6380], servers: { 6380: unlinked(9) } }],
  ])('needs consent if it "%s"', (words, changes) => {
    expect(() => judge(changes)).toThrow(words);
    expect(judge(changes, true)).toContain(words);
  });

  it('warns of a replica that cannot be compared', () => {
    expect(judge({ ...dead, silent: [6379, 6381], servers: { 6380: unlinked(1) } })).toContain(
      'may have newer writes',
    );
  });

  it('needs none if it had its link until the master failed', () => {
    expect(judge({})).toBeUndefined();
    expect(judge({ ...dead, servers: { 6380: unlinked(1), 6381: unlinked(1) } })).toBeUndefined();
  });
});

it('expects Sentinels to choose a connected replica over one of the same priority that is not', () => {
  const { replicas } = groupWith({ servers: { 6380: unlinked(5) } }).masters[0] as WatchedMaster;
  expect(contendersAmong(replicas).map(nameOf)).toEqual(['127.0.0.1:6381']);
});

it('takes the promoted replica for the master once the leading Sentinel announces it', () => {
  const group = groupWith({
    flags: { 6379: ['master', 'failover_in_progress'], 6381: ['slave', 'promoted'] },
  });
  const view = group.sentinels[0]?.view?.masters[0] as MasterView;
  expect(asAnnounced(view, 'wait_promotion')).toBe(view);
  const announced = asAnnounced(view, 'reconf_slaves');
  expect([announced, ...announced.replicas].map(({ address }) => address.port)).toEqual([6381, 6380, 6379]);
  expect(announced.flags).toContain('failover_in_progress');
});

describe('check', () => {
  it('first names the better copy if the Sentinels would promote an old one', () => {
    const servers = { 6380: unlinked(1), 6381: { ...unlinked(9, 200), priority: 10 } };
    const [first] = findGroupProblems(groupWith({ ...dead, servers })).map(shownFinding);
    expect(first).toMatchObject({
      kind: 'old-candidate',
      cure: expect.stringMatching(/-p 6380 save.* 127.0.0.1:6380 /),
    });
  });

  it.each([
    ['master-lost-data', 'has restarted empty', 0, { uptimeSeconds: 1 }],
    ['master-lost-data', 'was promoted with old data', 500, since('history', 400)],
    ['other-history', 'has restarted with nearly as many keys', 995, { uptimeSeconds: 1 }],
    ['replica-without-link', 'continues the data', 500, since('history', 1001)],
    ['replica-without-link', 'is two failovers ahead', 1200, since('between', 5000)],
    ['other-history', 'is two failovers ahead with few keys', 10, since('between', 5000)],
  ])('reports %s if the master %s', (kind, _, keyCount, fields) => {
    const master = { keyCount, replicationId: 'new', ...fields };
    const servers = { 6379: master, 6380: { ...unlinked(2), keyCount: 1000 } };
    const [first] = findGroupProblems(groupWith({ replicas: [6380], servers })).map(shownFinding);
    expect(first?.kind).toBe(kind);
    expect(first?.cure?.includes('127.0.0.1:6380 --master mymaster --force')).toBe(
      kind === 'master-lost-data',
    );
  });
});
