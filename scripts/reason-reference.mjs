// Generates the reference of the reasons of errors, the kinds of findings and the rules of the preflight.

import { findingKinds } from '../src/cluster/findings/finding-kinds.ts';
import { reasons } from '../src/core/reasons.ts';
import { rules } from '../src/preflight/rules.ts';
import { groupFindingKinds } from '../src/sentinel/finding-kinds.ts';

const table = (head, rows) =>
  [head, head.map(() => '---'), ...rows.map(([name, ...cells]) => [`\`${name}\``, ...cells])]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');

export function reasonReference() {
  const ofReasons = Object.entries(reasons).map(([name, { text, passes }]) => [
    name,
    text,
    passes ? 'yes' : 'no',
  ]);
  return `${[
    '# Reasons and findings',
    '<!-- Generated from the source by scripts/generate.mjs. -->',
    'New versions may add to these lists, and give a closer reason to an error that has a general one today.',
    '## Reasons of errors',
    'An [error](output.md#errors) is `retryable` only if its reason can pass.',
    table(['reason', 'meaning', 'can pass'], ofReasons),
    '## Findings in a cluster',
    table(['kind', 'meaning'], Object.entries(findingKinds).sort()),
    '## Findings in a group of Sentinels',
    table(['kind', 'meaning'], Object.entries(groupFindingKinds).sort()),
    '## Rules of the preflight',
    'Each [result of the checks before a change](output.md#preflight-and-account) has one of these as its `rule`:',
    [...new Set(rules.map(({ name }) => `\`${name}\``))].sort().join(', '),
  ].join('\n\n')}\n`;
}
