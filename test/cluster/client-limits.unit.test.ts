import { expect, it } from 'vitest';
import { findClientLimits } from '../../src/cluster/client-limits.ts';
import { clusterOf, threeMasters } from '../helpers/fakes/views.ts';

it.each([
  [23, 0],
  [24, 3],
])('counts the links of the bus beside %i clients on Redis 6.0, which does not', (clients, warnings) => {
  const [info, settings] = [
    new Map([['connected_clients', String(clients)]]),
    new Map([['maxclients', '30']]),
  ];
  expect(findClientLimits(clusterOf(threeMasters, { info, settings }))).toHaveLength(warnings);
});
