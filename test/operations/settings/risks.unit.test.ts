/** The risks of settings that are hard to bring about on real servers, and the names of secrets. */

import { expect, it } from 'vitest';
import type { Facts } from '../../../src/preflight/facts.ts';
import { settingRule } from '../../../src/preflight/settings.ts';
import { isSecretSetting } from '../../../src/protocol/text/directives.ts';
import { plain } from '../../helpers/programs/plain.ts';

it.each([
  ['protected-mode', 'yes', {}, 'refuse other hosts'],
  ['requirepass', '', { requirepass: 'old', 'protected-mode': 'yes' }, 'refuse other hosts'],
  ['stop-writes-on-bgsave-error', 'YES', { save: '60 1' }, 'snapshot failed'],
  ['cluster-require-full-coverage', 'yes', {}, 'unassigned'],
  ['cluster-preferred-endpoint-type', 'hostname', {}, 'no hostname'],
  ['maxmemory-clients', '10', {}, 'means bytes'],
  ['cluster-slot-stats-enabled', 'yes', {}, 'could crash'],
  ['tls-cluster', 'yes', {}, 'unreachable'],
  ['min-replicas-to-write', '0', { 'min-replicas-to-write': '1000000' }, 'cutover'],
])('refuses %s "%s"', (name, value, present, text) => {
  const node = { id: 'a', address: { host: '10.0.0.1', port: 6379 }, slotCount: 1 };
  const target = {
    node,
    info: new Map([
      ['rdb_last_bgsave_status', 'err'],
      ['server_name', 'valkey'],
      ['valkey_version', '8.0.2'],
    ]),
    users: new Map([['default', ['on', 'nopass']]]),
    settings: new Map(Object.entries(present).map(([key, old]) => [key, { value: old }])),
  };
  const setups = { step: { kind: 'set-config', name, value }, targets: [target] };
  const facts = { setups, plan: { options: {} }, topology: { nodes: [node] } } as unknown as Facts;
  expect(plain(settingRule.judge(facts))).toMatchObject([
    { outcome: 'refused', message: expect.stringContaining(text) },
  ]);
});

it('knows secrets by their names', () => {
  const secrets = [
    'primaryauth',
    'tls-client-key-file-pass',
    'ts-global-password',
    'ldap.search_bind_passwd',
    'x.api-key',
  ];
  expect([...secrets, 'tls-auth-clients', 'tls-key-file', 'masteruser'].filter(isSecretSetting)).toEqual(
    secrets,
  );
});
