import { describe, expect, it } from 'vitest';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import { rendered } from '../../../src/core/render.ts';
import { maskedSettingsOf, usersOf } from '../../../src/survey/settings.ts';
import { passwordRule } from '../../../src/survey/setups.ts';
import { threeMasters, topologyOf, viewOf } from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

/** Findings for three masters with these settings, without the one about missing replicas. */
function found(...settings: readonly (Readonly<Record<string, string>> | undefined)[]): string[] {
  const views = threeMasters.map(({ number }, index) => {
    const its = settings[index];
    return viewOf(number, threeMasters, its === undefined ? {} : { settings: new Map(Object.entries(its)) });
  });
  return findProblems(topologyOf(views))
    .filter(({ kind }) => kind === 'configuration-drift')
    .map(({ message }) => rendered(message));
}

describe('findDrift', () => {
  it('reports differing settings with their values and nodes', () => {
    const usual = { maxmemory: '0', 'cluster-node-timeout': '15000' };
    expect(found(usual, { ...usual, maxmemory: '1000' }, usual)).toEqual([
      'Setting maxmemory is not the same everywhere: 0 on 127.0.0.1:7001, 127.0.0.1:7003; 1000 on 127.0.0.1:7002.',
    ]);
  });

  it('ignores nodes that deny CONFIG or lack the setting', () => {
    expect(found({ maxmemory: '0' }, undefined, {})).toEqual([]);
  });

  it('reports differing passwords without revealing them', () => {
    const [a, b] = ['digest-a', 'digest-b'];
    expect(
      found({ requirepass: a, masterauth: a }, { requirepass: b, masterauth: b }, { requirepass: a }),
    ).toEqual([
      'Setting requirepass of 127.0.0.1:7002 is not that of 127.0.0.1:7001, 127.0.0.1:7003.',
      'Setting masterauth of 127.0.0.1:7003 is not the password of the nodes: they cannot replicate from a new master after a failover.',
    ]);
  });

  it('accepts replicas that authenticate as a separate user', () => {
    const settings = { requirepass: 'a', masterauth: 'b', masteruser: 'c' };
    expect(found(settings, settings, settings)).toEqual([]);
  });
});

it('Different versions cause a note', () => {
  const views = threeMasters.map(({ number }) =>
    viewOf(number, threeMasters, { version: number === 3 ? '7.2.4' : '7.0.15' }),
  );
  expect(plain(findProblems(topologyOf(views)))).toContainEqual(
    expect.objectContaining({
      severity: 'note',
      message:
        'Nodes run different versions: 7.0.15 on 127.0.0.1:7001, 127.0.0.1:7002; 7.2.4 on 127.0.0.1:7003.',
    }),
  );
});

it.each([
  ['nëw', 0],
  ['old', 1],
])('After ACL SETUSER has replaced the password, masterauth %s causes %i warnings', (masterauth, count) => {
  const settings = maskedSettingsOf([
    ['requirepass', 'old', 'masterauth', masterauth].map((word) => Buffer.from(word)),
  ]);
  const users = usersOf([Buffer.from(`user default on ${passwordRule('nëw')} ~* +@all`)]);
  const views = threeMasters.map(({ number }) => ({ ...viewOf(number, threeMasters), settings, users }));
  expect(
    findProblems(topologyOf(views)).filter(({ message }) => rendered(message).includes('masterauth')),
  ).toHaveLength(count);
});
