/** Checks which addresses and ports trib derives from settings and views, and which it reports. */

import { describe, expect, it } from 'vitest';
import { dataPortOf, type Network, networkOf } from '../../../src/cluster/addresses/endpoints.ts';
import {
  bindOrderFault,
  busFaults,
  migrateFault,
  type PathEnd,
  replicationFault,
} from '../../../src/cluster/addresses/paths.ts';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { readdressSteps } from '../../../src/plan/steps/readdress.ts';
import { shownProblems } from '../../helpers/fakes/shown-problems.ts';
import { clusterOf, threeAndThree, threeMasters, topologyOf, viewOf } from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

const settingsOf = (text: string) =>
  new Map(text.split(', ').map((pair) => pair.split(' ') as [string, string]));
const endOf = (text: string, serverOnlyAt?: number): PathEnd => ({
  name: 'A',
  network: networkOf(settingsOf(text), serverOnlyAt) as Network,
});

describe('Paths between servers', () => {
  it.each([
    ['port 1, tls-port 2', 'plain', 1],
    ['port 1, tls-port 2, cluster-announce-tls-port 3', 'tls', 3],
    ['port 1, cluster-announce-client-port 9', 'plain', 1],
    ['port 0, tls-port 2, cluster-announce-port 9', 'tls', 9],
  ] as const)('with %s use %s port %i', (settings, transport, port) => {
    expect(dataPortOf(endOf(settings).network, transport, 9)).toBe(port);
  });

  it('need tls-replication to equal tls-cluster only before Redis 7.2', () => {
    const end = endOf('port 1, tls-port 2, tls-cluster yes');
    expect(replicationFault(end, end)).toBeUndefined();
    expect(plain(replicationFault({ ...end, knowsOnePort: true }, end)?.remedy)).toContain(
      'tls-replication yes',
    );
  });

  it('need the same tls-cluster on both ends of a move', () => {
    const ports = 'port 1, tls-port 2';
    expect(plain(migrateFault(endOf(ports), endOf(`${ports}, tls-cluster yes`))?.remedy)).toContain(
      'same tls-cluster',
    );
  });

  it('begin at the first address of bind only before Redis 7.0', () => {
    const faultOf = (settings: string, givenIp: string) =>
      bindOrderFault(
        { name: 'A', network: { ...endOf(settings).network, boundIps: ['10.8.0.1', '10.9.0.1'] } },
        givenIp,
      );
    expect(plain(faultOf('port 1', '10.9.0.1')?.cause)).toContain('from 10.8.0.1');
    expect(faultOf('port 1', '10.8.0.1')).toBeUndefined();
    expect(faultOf('port 1, bind-source-addr ', '10.9.0.1')).toBeUndefined();
  });

  it('need a certificate for clients', () => {
    const faultsOf = (end: PathEnd) => busFaults([end, end]);
    const tls = 'port 0, tls-port 2, tls-cluster yes';
    expect(faultsOf(endOf(tls, 2))).toHaveLength(1);
    expect(faultsOf(endOf(`${tls}, tls-client-cert-file client.crt`, 2))).toEqual([]);
    expect(faultsOf(endOf(tls, 443))).toEqual([]);
  });

  it('explain a replica that tries a former address', () => {
    const source = { host: '10.0.0.1', port: 7001 };
    const replication = { offset: 0, syncing: false, silentSeconds: undefined, source };
    const findings = shownProblems(clusterOf(threeAndThree, { masterLinkUp: false, replication }));
    expect(findings.find(({ kind }) => kind === 'replica-without-link')?.cure).toContain('cluster replicate');
  });

  it.each([
    ['a former port', 'port 7001', 6001, true],
    ['the port that its master has', 'port 7001', 7001, false],
    ['the TLS port of a master that has two', 'port 7001, tls-port 8001, tls-replication yes', 8001, false],
  ])('judge a replica that tries %s', (_, text, port, isFormer) => {
    const replication = { source: { host: '127.0.0.1', port } };
    const options = { masterLinkUp: false, replication, settings: settingsOf(text) };
    const findings = shownProblems(clusterOf(threeAndThree.slice(0, 4), options));
    const { cure = '' } = findings.find(({ kind }) => kind === 'replica-without-link') ?? {};
    expect(cure.includes('a former address')).toBe(isFormer);
  });

  it('need a hostname on each node if clients are redirected to hostnames', () => {
    const settings = settingsOf(
      'port 1, cluster-preferred-endpoint-type hostname, cluster-announce-hostname a',
    );
    const found = shownProblems(clusterOf(threeMasters, { settings })).find(
      ({ kind }) => kind === 'unusable-address',
    );
    expect(found?.cure).toContain('Set its cluster-announce-hostname');
  });

  it('explain a replica without a link', () => {
    const settings = settingsOf('port 0, tls-port 2, tls-cluster yes');
    const findings = shownProblems(
      clusterOf(threeAndThree, { settings, masterLinkUp: false, version: '7.2.4' }),
    );
    expect(findings.find(({ kind }) => kind === 'replica-without-link')?.cure).toContain(
      'tls-replication yes',
    );
  });

  it('explain a link to an address on which the node does not listen', () => {
    const settings = settingsOf('port 1, bind 127.0.0.2');
    const views = [1, 2, 3].map((self) =>
      viewOf(
        self,
        threeMasters.map((one) =>
          one.number === self ? { ...one, host: '127.0.0.2' } : { ...one, link: 'disconnected' },
        ),
        { settings },
      ),
    );
    const found = shownProblems(topologyOf(views)).find(({ kind }) => kind === 'unusable-address');
    expect(found?.cure).toContain('bind-source-addr');
  });
});

describe('Members with several addresses', () => {
  /** Where `isOther` holds, the viewer lists the node in the `other` network. */
  const listing = (
    usual: string,
    other: string,
    isOther: (viewer: number, node: number) => boolean,
  ): Topology =>
    topologyOf(
      threeAndThree.map(({ number: viewer }) =>
        viewOf(
          viewer,
          threeAndThree.map((one) => ({
            ...one,
            host: (isOther(viewer, one.number) ? other : usual) + one.number,
          })),
        ),
      ),
    );

  it.each(['10.8.0.', 'fd00::', '127.0.1.'])('return from %s to the network of most nodes', (other) => {
    const topology = listing('10.9.0.', other, (viewer, node) => node === 1 && viewer < 6);
    expect(shownProblems(topology)).toMatchObject([{ kind: 'address-mismatch', severity: 'warning' }]);
    expect(readdressSteps(topology)).toMatchObject([{ ip: '10.9.0.1' }]);
  });

  it.each([
    ['all are behind NAT', listing('10.9.0.', '172.17.0.', (viewer, node) => viewer === node)],
    ['one is behind NAT', listing('192.0.2.', '10.9.0.', (viewer, node) => viewer === 1 && node === 1)],
    ['all are on loopback', listing('127.0.0.', '127.0.1.', (viewer) => viewer === 1)],
  ])('are left alone if %s', (_, topology) => {
    expect(readdressSteps(topology)).toEqual([]);
  });
});
