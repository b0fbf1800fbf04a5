import { expect, it } from 'vitest';
import type { WatchedMaster } from '../../src/sentinel/group.ts';
import { judgeAge } from '../../src/sentinel/promotion.ts';
import { groupWith } from '../helpers/fakes/groups.ts';

it('promotes a replica that has only loaded a file only with consent, and names the loss', () => {
  const judge = (linkDownSeconds: number, isAllowed: boolean): string | undefined => {
    const group = groupWith({ silent: [6379], servers: { 6380: { linkUp: false, linkDownSeconds } } });
    const watched = group.masters[0] as WatchedMaster;
    return judgeAge(watched, watched.replicas, isAllowed);
  };
  expect(() => judge(-1, false)).toThrow(/^127.0.0.1:6380 has not been connected/);
  expect(judge(-1, true)).toContain('discards every write');
  expect(judge(3, false)).toBeUndefined();
});

it('does not force the promotion of a disconnected replica that is behind another server', () => {
  const servers = {
    6379: { offset: 900 },
    6380: { linkUp: false, linkDownSeconds: 3, offset: 400 },
    6381: { offset: 880 },
  };
  const watched = groupWith({ servers }).masters[0] as WatchedMaster;
  expect(() => judgeAge(watched, watched.replicas.slice(0, 1), false)).toThrow('discards the last 500 bytes');
  expect(judgeAge(watched, watched.replicas.slice(1), false)).toBeUndefined();
});
