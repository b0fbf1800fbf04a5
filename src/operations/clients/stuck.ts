/** Names the clients that do not read their replies, on servers whose figures would hide them. Pure. */

import type { ClusterNode } from '../../cluster/model/topology.ts';
import { redisCli } from '../../cluster/remedies/remedy.ts';
import { isNearLimit, memoryOf } from '../../cluster/settings/memory.ts';
import { counted } from '../../core/counted.ts';
import { escapeKey } from '../../core/escape.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { ListedClient } from '../../protocol/text/client-list.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { serverHasBug } from '../../protocol/text/server-bugs.ts';
import { brandedVersion } from '../../protocol/text/server-replies.ts';

const maxNamed = 3;

export function stuckReaders(
  clients: readonly ListedClient[],
  node: Pick<ClusterNode, 'address'>,
  info: InfoFields,
): Text[] {
  if (!serverHasBug(info, 'undercounts-replies')) return [];
  // An active client may be in the middle of a large reply, so it is a suspect only on a full node.
  const isFull = isNearLimit(memoryOf(info));
  const stuck = clients
    .filter(
      ({ hasUnreadReplies, isServer, idleSeconds }) =>
        hasUnreadReplies && !isServer && (isFull || idleSeconds > 0),
    )
    .sort((a, b) => b.idleSeconds - a.idleSeconds);
  if (stuck.length === 0) return [];
  const steps = stuck.slice(0, maxNamed).map(({ id, address, name, idleSeconds }) => {
    const who = escapeKey(name === '' ? address : `${name} at ${address}`);
    return say`To close ${who}, idle for ${idleSeconds} s: ${redisCli(node, 'client', 'kill', 'id', id)}`;
  });
  const message = say`${mention(node)} has ${counted(stuck.length, 'client')} with unread replies. On ${brandedVersion(info)}, these can take far more memory than BUFFERS shows.`;
  return [joinText([message, ...steps])];
}
