/** Words the question whether new nodes get the users and settings of the cluster. Pure. */

import { listOf } from '../../core/counted.ts';
import { shortList } from '../../core/short-list.ts';
import { say, type Text } from '../../core/text.ts';
import type { CopySetup } from '../../plan/steps/copy-setup.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';

/** `reason` is printed first. Each node, user and setting is named once. */
export function wordsOfCopies(copies: readonly CopySetup[]): {
  readonly reason: Text;
  readonly question: Text;
} {
  const all = (pick: (copy: CopySetup) => readonly string[] | string): string[] => [
    ...new Set(copies.flatMap(pick)),
  ];
  const lists = {
    role: all(({ roles = [] }) => roles),
    user: all(({ users }) => users),
    setting: all(({ settings }) => settings),
  };
  const parts = Object.entries(lists).flatMap(([noun, names]) =>
    names.length > 0 ? `the ${listOf(noun, names)}` : [],
  );
  const targets = all(({ target }) => nameOfRef(target));
  const [nodes, isOne] = [shortList(targets.map(mention)), targets.length === 1];
  if (parts.length === 0)
    return {
      reason: say`${nodes} would forget ${isOne ? 'its' : 'their'} users and settings at a restart.`,
      question: 'Do you want to save these?',
    };
  return {
    reason: say`${nodes} ${isOne ? 'differs' : 'differ'} from the cluster in ${parts.join(' and ')}, which clients may need.`,
    question: say`Do you want to copy that from ${shortList(all(({ source }) => nameOfRef(source)).map(mention))}?`,
  };
}
