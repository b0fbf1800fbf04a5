import { describe, expect, it } from 'vitest';
import { type GroupCondition, groupGoalsOf, missingInGroup } from '../../src/sentinel/readiness.ts';
import { away, type GroupChanges, groupWith } from '../helpers/fakes/groups.ts';
import { plain } from '../helpers/programs/plain.ts';

describe('missingInGroup', () => {
  const cases: readonly (readonly [GroupCondition, GroupChanges, readonly string[]])[] = [
    ['ok', {}, []],
    ['converged', {}, []],
    ['replicas', {}, []],
    ['ok', { silent: [6379] }, ['master mymaster (127.0.0.1:6379) does not answer']],
    ['ok', { silent: [6381], sentinels: { 26381: away } }, []],
    [
      'ok',
      { servers: { 6379: { loading: true } } },
      ['master mymaster (127.0.0.1:6379) is loading its data'],
    ],
    [
      'ok',
      { servers: { 6380: { linkUp: false } } },
      ['replica 127.0.0.1:6380 is not up to date: it is not connected to its master yet'],
    ],
    ['ok', { sentinels: { 26380: away, 26381: away } }, ['only 1 of 3 Sentinels of mymaster answer']],
    ['converged', { silent: [6381] }, ['127.0.0.1:6381 does not answer']],
    ['converged', { sentinels: { 26381: away } }, ['127.0.0.1:26381 does not answer']],
    [
      'converged',
      { views: { 26380: { replicas: [] } } },
      [
        'replica 127.0.0.1:6380 is not known to 127.0.0.1:26380',
        'replica 127.0.0.1:6381 is not known to 127.0.0.1:26380',
      ],
    ],
    [
      'converged',
      { servers: { 6381: { role: 'master' } } },
      ['127.0.0.1:6381 does not follow 127.0.0.1:6379 yet'],
    ],
    [
      'replicas',
      { servers: { 6380: { offset: 900 } } },
      ['replica 127.0.0.1:6380 is not up to date: it is 100 bytes behind'],
    ],
  ];

  it.each(cases)('%s with %j', (condition, changes, expected) => {
    const group = groupWith(changes);
    expect(plain(missingInGroup(condition, group, groupGoalsOf(group)))).toEqual(expected);
  });
});
