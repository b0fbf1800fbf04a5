/** Has a node sync its nodes.conf, which servers do by themselves only for a new epoch. */

import { ifFailed } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';

/** The change has been made, so neither a refusal nor a slow disk fails the step. */
export async function saveConfig(client: NodeClient): Promise<void> {
  await client.pipeline([['CLUSTER', 'SAVECONFIG']], { repeatable: true }).catch(ifFailed([]));
}
