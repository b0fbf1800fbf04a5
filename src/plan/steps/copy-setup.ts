/** Plans the step that gives a new node the users and settings of a member. It names them, and reads them when it runs. */

import * as v from 'valibot';
import { listOf } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, on, type StepKind } from './step-kind.ts';
import { changesNoShard } from './traits.ts';

export interface CopySetup {
  readonly kind: 'copy-setup';
  readonly source: NodeRef;
  readonly target: NodeRef;
  readonly users: readonly string[];
  readonly roles?: readonly string[] | undefined;
  readonly settings: readonly string[];
  /** The target had users of its own when the plan was made. They may come from an included file. */
  readonly hadUsers: boolean;
}

export const copySetupKind: StepKind<CopySetup> = {
  schema: ({ node, texts, flag }) => ({
    source: node,
    target: node,
    users: texts,
    roles: v.optional(texts),
    settings: texts,
    hadUsers: flag,
  }),
  describe({ source, target, users, roles = [], settings }) {
    const parts = [
      ...(roles.length > 0 ? [listOf('role', roles)] : []),
      ...(users.length > 0 ? [listOf('user', users)] : []),
      ...(settings.length > 0 ? [listOf('setting', settings)] : []),
    ];
    if (parts.length === 0) return say`save the users and settings of ${mention(target)}`;
    return say`copy the ${parts.join(' and the ')} from ${mention(source)} to ${mention(target)}`;
  },
  // The source may have left the cluster when the plan is resumed.
  needs: ({ target }) => [target],
  rights: ({ target, users, roles = [], settings }) =>
    on(
      [target],
      ...(roles.length > 0 ? ['acl|setrole'] : []),
      ...(users.length > 0 ? ['acl|setuser'] : []),
      ...(settings.length > 0 ? ['config|set'] : []),
    ),
  ...changesNoShard,
  isAuxiliary: true,
};
