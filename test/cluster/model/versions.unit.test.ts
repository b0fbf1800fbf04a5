import { expect, it } from 'vitest';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import { rendered } from '../../../src/core/render.ts';
import { clusterOf, threeMasters } from '../../helpers/fakes/views.ts';

it.each([
  ['8.8.3', []],
  ['8.2.0', ['note: trib was not tested with Redis 8.2.0']],
  ['8.10.0', ['note: trib was not tested with Redis 8.10.0, which is newer than it']],
])('check notes whether trib was tested with Redis %s', (version, notes) => {
  const found = findProblems(clusterOf(threeMasters, { version })).filter(
    ({ kind }) => kind === 'untested-version',
  );
  expect(found.map(({ severity, message }) => `${severity}: ${rendered(message).split(':')[0]}`)).toEqual(
    notes,
  );
});
