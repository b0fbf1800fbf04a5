/** Notes nodes that are so near their maxclients that trib opens fewer connections. Pure. */

import { spareConnections } from '../client/allowance.ts';
import { say } from '../core/text.ts';
import { serversOf } from './facts.ts';
import { noteAbout, type Rule } from './rule.ts';

/** About as many as one move opens to one node. */
const wantedConnections = 40;

export const connectionsRule: Rule = {
  name: 'connections',
  judge({ flows }) {
    const names = serversOf(flows)
      .filter(({ id, info }) => id !== '' && spareConnections(info) < wantedConnections)
      .map(({ name }) => name)
      .sort();
    if (names.length === 0) return undefined;
    const state = `${names.length === 1 ? 'is' : 'are'} near maxclients, so trib uses fewer connections and may be slower.`;
    return [noteAbout(names, (list) => say`${list} ${state}`)];
  },
};
