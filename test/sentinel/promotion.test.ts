import { expect, it } from 'vitest';
import type { WatchedMaster } from '../../src/sentinel/group.ts';
import { judgeAge } from '../../src/sentinel/promotion.ts';
import { groupWith } from '../helpers/fakes/groups.ts';

it('promotes a replica that has only loaded a file only with consent, and names the loss', () => {
  const judge = (linkDownSeconds: number, isAllowed: boolean): string | undefined => {
    const group = groupWith({ silent: [6379], servers: { 6380: { linkUp: false, linkDownSeconds } } });
    const { master, replicas } = group.masters[0] as WatchedMaster;
    return judgeAge(master, replicas, isAllowed);
  };
  expect(() => judge(-1, false)).toThrow(/^127.0.0.1:6380 has not been connected/);
  expect(judge(-1, true)).toContain('discards every write');
  expect(judge(3, false)).toBeUndefined();
});
