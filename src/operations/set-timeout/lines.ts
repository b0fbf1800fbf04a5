/** Output of `trib set-timeout`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerCommandSetTimeout. */

import type { Output } from '../../cli/views/output.ts';
import { counted } from '../../core/counted.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';

export const output: Output = {
  pipe: {
    planned: () => ['>>> Reconfiguring node timeout in every cluster node...'],
    stepStarted: () => [],
    on: {
      replied({ node, ok, reply }) {
        const name = formatAddress(node);
        return [ok ? `*** New timeout set for ${name}` : `ERR setting node-timeout for ${name}: ${reply}`];
      },
    },
    finished: ({ outcome }, { replies: { ok, failed } }) =>
      outcome === 'done' ? [`>>> New node timeout set. ${ok} OK, ${failed} ERR.`] : [],
  },
  terminal: {
    preview({ steps }) {
      const to = steps[0]?.kind === 'set-node-timeout' ? ` to ${steps[0].timeoutMs} ms` : '';
      return { heading: `Set the node timeout of ${counted(steps.length, 'node')}${to}` };
    },
    ending: ({ ok }, steps) =>
      `${ok ? 'Set' : 'Could not set'} the node timeout of ${ok ? '' : 'some of '}${counted(steps.length, 'node')} in`,
    // The last line reports success for all nodes.
    on: { replied: ({ ok }) => (ok ? [] : undefined) },
  },
};
