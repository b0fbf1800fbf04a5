/** How `verify` counts and names more differences than its list can hold. */
import { expect, it } from 'vitest';
import { Findings } from '../../src/operations/verify/findings.ts';

it('names a missing key that comes after the list is full, and counts each kind', () => {
  const findings = new Findings();
  for (let n = 0; n < 10_050; n++) findings.addDifference(`counter:${n}`, 'value');
  findings.addDifference('user:1', 'missing');
  const { differenceCount, differenceKinds, differences } = findings.result;
  expect([differenceCount, differenceKinds]).toEqual([10_051, { value: 10_050, missing: 1 }]);
  expect([differences.length, differences.at(-1)]).toEqual([10_000, { name: 'user:1', kind: 'missing' }]);
});
