/** Plans the steps that copy functions: all of them to a new master, and missing ones to a master that receives keys. */

import * as v from 'valibot';
import { say } from '../../core/text.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { changesNoShard } from './traits.ts';

export interface CopyFunctions {
  readonly kind: 'copy-functions';
  readonly source: NodeRef;
  readonly target: NodeRef;
}

export const copyFunctionsKind: StepKind<CopyFunctions> = {
  schema: ({ node }) => ({ source: node, target: node }),
  describe: ({ source, target }) =>
    say`copy functions, if any, from ${mention(source)} to ${mention(target)}`,
  needs: ({ source, target }) => [source, target],
  rights: none,
  ...changesNoShard,
  follow: (step, masterNow) => ({ ...step, source: masterNow(step.source) }),
};

export interface CopyLibraries {
  readonly kind: 'copy-libraries';
  readonly source: Address;
  /** Its node ID, or the run ID of an external server. Plans of earlier versions lack it. */
  readonly sourceId?: string | undefined;
  /** The source is the server of an import, which has its own credentials. */
  readonly isExternal: boolean;
  readonly target: NodeRef;
  readonly libraries: readonly string[];
}

export const copyLibrariesKind: StepKind<CopyLibraries> = {
  schema: ({ address, node, text, texts, flag }) => ({
    source: address,
    sourceId: v.optional(text),
    isExternal: flag,
    target: node,
    libraries: texts,
  }),
  describe: ({ source, target, libraries }) =>
    say`copy the functions of ${libraries.join(', ')} from ${mention(source)} to ${mention(target)}`,
  needs: ({ target }) => [target],
  rights: ({ target }) => on([target], 'function|load'),
  ...changesNoShard,
  isAuxiliary: true,
  follow: (step, masterNow) => ({ ...step, target: masterNow(step.target) }),
};
