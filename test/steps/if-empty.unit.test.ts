import { expect, it } from 'vitest';
import { bulkArray } from '../../src/protocol/resp/encode.ts';
import { nodesToHold } from '../../src/steps/replica-failover.ts';
import { serve } from '../helpers/fakes/scripted-node.ts';

it.each([
  ['no', 1],
  ['if-empty', 0],
  ['yes', 0],
])(
  'cluster-replica-no-failover %s is changed on %i nodes, so that no other value needs restoring',
  async (value, count) => {
    const { node, context } = await serve('7.2.4', 'valkey_version:9.2.2 master_repl_offset:100', {
      'CONFIG GET cluster-replica-no-failover': bulkArray(['cluster-replica-no-failover', value]),
    });
    const { held, unheld } = await nodesToHold([node], { always: [], isAlone: true, hasKeys: true }, context);
    expect(held.length + unheld.length).toBe(count);
  },
);
