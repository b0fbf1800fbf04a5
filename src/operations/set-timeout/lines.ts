/** Output of `trib set-timeout`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerCommandSetTimeout. */

import type { Output } from '../../cli/views/output.ts';
import { counted } from '../../cli/views/terminal/text.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';

export const output: Output = {
  pipe: {
    planned: (_plan, _topology, { paint }) => [
      paint('bold', '>>> Reconfiguring node timeout in every cluster node...'),
    ],
    stepStarted: () => [],
    replied({ node, ok, reply }, { paint }) {
      const name = formatAddress(node);
      return [
        ok
          ? paint('yellow', `*** New timeout set for ${name}`)
          : paint('red', `ERR setting node-timeout for ${name}: ${reply}`),
      ];
    },
    finished({ outcome }, { paint }, { replies: { ok, failed } }) {
      return outcome === 'done' ? [paint('bold', `>>> New node timeout set. ${ok} OK, ${failed} ERR.`)] : [];
    },
  },
  terminal: {
    preview({ steps }) {
      const to = steps[0]?.kind === 'set-node-timeout' ? ` to ${steps[0].timeoutMs} ms` : '';
      return { heading: `Set the node timeout of ${counted(steps.length, 'node')}${to}` };
    },
    ending: (_, steps) => `Set the node timeout of ${counted(steps.length, 'node')} in`,
    // The last line reports success for all nodes.
    event: (event) => (event.type === 'replied' && event.ok ? [] : undefined),
  },
};
