/** Matches the entries of a list of zones with nodes. */

import { describe, expect, it } from 'vitest';
import { withViews } from '../../../src/cluster/model/merge.ts';
import { type ClusterNode, viewsOf } from '../../../src/cluster/model/topology.ts';
import { placerFor, requireZones, withZones, zoneWarnings } from '../../../src/cluster/model/zones.ts';
import { placeOf } from '../../../src/cluster/placement/master-spread.ts';
import { parseAddress } from '../../../src/protocol/text/addresses.ts';
import { clusterOf, threeMasters, viewOf } from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

const listOf = (zones: Record<string, string>) => ({
  file: 'z.yaml',
  nodes: Object.entries(zones).map(([address, zone]) => ({ address: parseAddress(address), zone })),
});
const topology = clusterOf(threeMasters);
const [first, second] = topology.nodes as [ClusterNode, ClusterNode];
const ofFirst = listOf({ '127.0.0.1:7001': 'a' });

describe('listed zones', () => {
  it.each([
    [{ 'tunnel:9000': 'a' }, 'a'],
    [{ 'localhost:7001': 'a' }, 'a'],
    [{ '127.0.0.1:7001': 'a', 'POD-1.svc:7001': 'b' }, 'b'],
    [{ '127.0.0.1:9000': 'a', 'pod-1.svc:7002': 'b' }, ''],
  ])('match a node behind a tunnel: %j', (zones, zone) => {
    const node = { ...first, hostname: 'pod-1.svc', address: parseAddress('tunnel:9000') };
    expect(placeOf(placerFor(listOf(zones))(node), 'zone')).toBe(zone);
  });

  it('outlast new views', () => {
    expect(withViews(withZones(topology, ofFirst), viewsOf(topology)).nodes[0]?.zone).toBe('a');
  });

  it('override the zones of servers, which fill their gaps', () => {
    const nodes = [first, second].map((node, at) => ({
      ...node,
      view: viewOf(at + 1, threeMasters, { zone: 'x' }),
    }));
    expect(plain(zoneWarnings(nodes, ofFirst))).toEqual([
      '127.0.0.1:7001 reports zone x, but trib uses a from z.yaml.',
    ]);
  });

  it.each([
    ['eu-1a', 'EU-1A'],
    ['eu-1a', ' eu-1a '],
    ['z\u00fcrich', 'zu\u0308rich'],
  ])('count %j and %j as one, and warn once', (one, other) => {
    const zones = listOf({ '127.0.0.1:7001': one, '127.0.0.1:7002': other, '127.0.0.1:7003': other });
    const { nodes } = withZones(topology, zones);
    expect(new Set(nodes.map((node) => placeOf(node, 'zone'))).size).toBe(1);
    expect(plain(zoneWarnings(nodes, zones))).toEqual([expect.stringContaining(`"${one}" and "${other}".`)]);
  });

  it('do not conflict with another spelling that a server reports', () => {
    const nodes = [{ ...first, view: viewOf(1, threeMasters, { zone: 'A' }) }];
    expect(zoneWarnings(nodes, ofFirst)).toEqual([]);
  });

  it('must cover the nodes that a plan can choose', () => {
    expect(() => requireZones([second], ofFirst)).toThrow('No node of this cluster has a zone in z.yaml');
    expect(() => requireZones([first, second], ofFirst)).toThrow('z.yaml has none for 127.0.0.1:7002.');
    expect(() => requireZones([first, { ...second, view: undefined }], ofFirst)).not.toThrow();
  });
});
