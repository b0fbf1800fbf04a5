/**
 * Decides whether protected mode makes a node refuse clients of other hosts. Pure.
 * Source: Redis 6.2 and 7.0 networking.c clientAcceptHandler.
 */

import type { Remedy } from '../../core/advice.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { inProtectedMode, protectedModeRemedy } from '../../protocol/text/protected-mode.ts';
import { type Finding, finding } from '../findings/finding.ts';
import type { ClusterNode } from '../model/topology.ts';
import type { Users } from '../settings/acl-users.ts';

/** `isOpen`: the default user needs no password. */
export function isProtected(setting: (name: string) => string | undefined, isOpen: boolean): boolean {
  // Any bind ends protected mode before Redis 7.0, which added bind-source-addr.
  const isExempt = setting('bind-source-addr') === undefined && Boolean(setting('bind'));
  return isOpen && setting('protected-mode') === 'yes' && !isExempt;
}

/** False if the users are unknown: ACL rules can set a password without requirepass. */
export function hasOpenDefaultUser(users: Users | undefined): boolean {
  return users?.get('default')?.includes('nopass') === true;
}

export function unprotectRemedy({ id, address }: Pick<ClusterNode, 'id' | 'address'>): Remedy {
  return { action: 'inspect', ...protectedModeRemedy(address), nodes: [id] };
}

/** For a node that answers trib. */
export function protectedFinding(node: ClusterNode): Finding {
  const [message, remedies] = [say`Node ${mention(node)} ${inProtectedMode}.`, [unprotectRemedy(node)]];
  const found = finding('protected-mode', node.slotCount > 0 ? 'error' : 'warning', message, [node]);
  return { ...found, remedies, cure: remedies };
}
