import { expect, it } from 'vitest';
import { findExpiringCertificates } from '../../../src/cluster/checks/certificates.ts';
import { shownFinding } from '../../../src/events/shown-events.ts';
import { clusterOf, threeMasters } from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

const dayMs = 24 * 3600 * 1000;

it('advises one path for all nodes only on that condition', () => {
  const topology = clusterOf(threeMasters);
  const certificate = { fromMs: -100 * dayMs, untilMs: dayMs };
  const nodes = topology.nodes.map((node) => ({ ...node, view: node.view && { ...node.view, certificate } }));
  expect(findExpiringCertificates({ ...topology, nodes }, 0).map(shownFinding)[0]?.cure).toMatch(
    /same path: `trib call /,
  );
});

it.each([
  { lifetime: 365, left: 15, message: undefined },
  { lifetime: 365, left: 13, message: 'expire soon, the first on 1970-01-14 at 00:00 UTC.' },
  { lifetime: 10, left: 3, message: undefined },
  { lifetime: 10, left: 1, message: 'expire soon' },
  { lifetime: 10, left: -1, message: 'have expired' },
])('a certificate with $left of $lifetime days left', ({ lifetime, left, message }) => {
  const topology = clusterOf(threeMasters);
  const certificate = { fromMs: (left - lifetime) * dayMs, untilMs: left * dayMs };
  const nodes = topology.nodes.map((node) => ({ ...node, view: node.view && { ...node.view, certificate } }));
  expect(
    plain(findExpiringCertificates({ ...topology, nodes }, 0).map((finding) => finding.message)),
  ).toEqual(message === undefined ? [] : [expect.stringContaining(message)]);
});
