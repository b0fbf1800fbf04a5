/** Saves the configuration of a server that Sentinels watch. */

import type { Peer } from '../../client/peer.ts';
import type { Context } from '../../context/context.ts';
import { say } from '../../core/text.ts';
import { warning } from '../../events/events.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { tryRewrite } from '../../routines/rewrite-config.ts';

/** Warns if the server has a file and does not write it. `outdated`: what the file may then contain. */
export async function rewriteConfig(server: Peer, outdated: string, { pool, emit }: Context): Promise<void> {
  const reason = await tryRewrite(pool.at(server));
  if (reason !== undefined)
    emit(
      warning(
        say`The configuration file of ${mention(server.address)} may still have ${outdated}. ${reason}`,
      ),
    );
}
