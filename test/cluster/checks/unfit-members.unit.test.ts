/** Checks what is reported about members that could not serve applications as masters. */
import { describe, expect, it } from 'vitest';
import { isProtected } from '../../../src/cluster/addresses/protection.ts';
import type { NodeView } from '../../../src/cluster/model/topology.ts';
import { readdressSteps } from '../../../src/plan/steps/readdress.ts';
import { shownProblems } from '../../helpers/fakes/shown-problems.ts';
import { clusterOf, threeAndThree, topologyOf, viewOf } from '../../helpers/fakes/views.ts';

const mapOf = (fields: object): Map<string, string> => new Map(Object.entries(fields));

describe('A replica', () => {
  const settings = mapOf({ save: '60 1', 'stop-writes-on-bgsave-error': 'yes' });
  const failedSave = { info: mapOf({ rdb_last_bgsave_status: 'err' }) };
  const full = { info: mapOf({ used_memory: '2000', maxmemory: '1000' }) };
  const found = (kind: string, replica: Partial<NodeView>, master: Partial<NodeView>) =>
    shownProblems(
      topologyOf(
        threeAndThree.map(({ number }) => ({
          ...viewOf(number, threeAndThree, { settings, info: new Map() }),
          ...(number === 1 && master),
          ...(number === 4 && replica),
        })),
      ),
    ).filter((one) => one.kind === kind);

  it.each<[string, Partial<NodeView>, Partial<NodeView>]>([
    ['last save to disk failed (MISCONF)', failedSave, {}],
    ['may refuse writes', { ...failedSave, settings: undefined }, {}],
    ['append only file', { info: mapOf({ aof_enabled: '1', aof_last_write_status: 'err' }) }, {}],
    ['its maxmemory', full, {}],
    ['lacks the module', {}, { modules: [{ name: 'ReJSON', version: 20800 }] }],
    ['cannot read the snapshots', { version: '6.2.14' }, {}],
  ])('gets a warning: %s', (text, replica, master) => {
    expect(found('unfit-replica', replica, master)).toMatchObject([
      { severity: 'warning', message: expect.stringContaining(text) },
    ]);
  });

  it.each<[string, Partial<NodeView>, Partial<NodeView>]>([
    ['has no save points', { ...failedSave, settings: new Map([...settings, ['save', '']]) }, {}],
    ['is as full as its master', full, full],
    ['has no replicas of its own', { info: mapOf({ min_slaves_good_slaves: '0' }) }, {}],
    ['is newer', { version: '8.0.0' }, {}],
    ['gets an older format', { brand: 'valkey', version: '8.1.0' }, { brand: 'valkey', version: '9.0.0' }],
  ])('gets none if it %s', (_, replica, master) => {
    expect(found('unfit-replica', replica, master)).toEqual([]);
  });

  it.each([failedSave, {}])('that copies again and again may have a full disk (%#)', (replica) => {
    const [first] = found(
      'replica-without-link',
      { ...replica, masterLinkUp: false },
      { info: mapOf({ sync_full: '9' }) },
    );
    expect(first?.remedies).toEqual([{ action: 'inspect', text: expect.stringContaining('disk') }]);
  });
});

it.each([
  [{ bind: '' }, true, true],
  [{ bind: '0.0.0.0' }, true, false],
  [{ bind: '0.0.0.0', 'bind-source-addr': '' }, true, true],
  [{ bind: '' }, false, false],
])('Protected mode with %j, open default user: %s, applies: %s', (fields, isOpen, expected) => {
  const settings = mapOf({ 'protected-mode': 'yes', ...fields });
  expect(isProtected((name) => settings.get(name), isOpen)).toBe(expected);
});

describe('Redis 6 with loopback first in its bind', () => {
  const version = '6.2.14';
  const settings = mapOf({ port: '1', bind: '127.0.0.1 10.0.0.1' });
  const spreadOver = (hosts: number, known: NodeView['settings']) =>
    topologyOf(
      threeAndThree.map(({ number: self }) => {
        const hostOf = (number: number) =>
          number !== self && number % hosts === self % hosts ? '127.0.0.1' : `10.0.0.${1 + (number % hosts)}`;
        const members = threeAndThree.map((one) => ({ ...one, host: hostOf(one.number) }));
        return { ...viewOf(self, members, { version }), settings: known };
      }),
    );

  it.each([
    [3, settings],
    [3, undefined],
    [1, settings],
  ])('is named on %i hosts, and fix is not advised (%#)', (hosts, known) => {
    const text = JSON.stringify(shownProblems(spreadOver(hosts, known)));
    expect(text).toContain('bind begins with');
    expect(text).not.toContain('trib fix');
  });

  it('gets no step that cannot succeed', () => {
    expect(readdressSteps(spreadOver(3, settings))).toEqual([]);
  });

  it('is harmless on hosts of their own, and on loopback', () => {
    expect(shownProblems(spreadOver(6, settings))).toEqual([]);
    expect(shownProblems(clusterOf(threeAndThree, { version, settings }))).toEqual([]);
  });
});
