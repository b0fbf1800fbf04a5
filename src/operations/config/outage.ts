/** How `trib config` and `trib acl` treat nodes that are down or refuse the login. */

import { type ClusterNode, namesOf } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { type TribEvent, warning } from '../../events/events.ts';

export interface OutageOptions {
  /** Change the other nodes if some are down or refuse the login. */
  readonly skipUnreachable?: boolean | undefined;
}

/** Ends a comparison of the other nodes. Throws a TribError ("auth"). */
export function refuseDenied(nodes: readonly ClusterNode[]): void {
  const denied = nodes.filter(({ refusal }) => refusal === 'denied');
  if (denied.length === 0) return;
  throw new TribError('auth', say`The login that other nodes accept is refused by ${namesOf(denied)}.`, {
    hint: 'A node that has lost its users gets them with trib acl sync. If it has an earlier requirepass, log in with that, and set the present one with trib config set.',
  });
}

/** `command` completes the change. */
export function leftOut(nodes: readonly ClusterNode[], command: Text): TribEvent[] {
  const silent = nodes.filter(({ view }) => view === undefined);
  return silent.length === 0
    ? []
    : [
        warning(
          say`The change leaves out ${namesOf(silent)}. To complete it when all nodes answer: ${command}`,
        ),
      ];
}
