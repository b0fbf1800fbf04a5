import { expect, it } from 'vitest';
import { preflightNotes } from '../../src/cli/views/safety-notes.ts';
import { explainInParts } from '../../src/cluster/findings/diagnosis.ts';
import { finding } from '../../src/cluster/findings/finding.ts';
import { inspect } from '../../src/cluster/remedies/remedy.ts';
import { advice, asAlternative, hintText } from '../../src/core/advice.ts';
import { rendered } from '../../src/core/render.ts';
import { say } from '../../src/core/text.ts';
import { shownResult } from '../../src/events/shown-events.ts';
import type { Facts } from '../../src/preflight/facts.ts';
import { refused, unknown } from '../../src/preflight/rule.ts';
import { refuseObjections } from '../../src/preflight/rules.ts';
import { rewriteRule } from '../../src/preflight/settings.ts';
import { clusterOf, threeMasters } from '../helpers/fakes/views.ts';
import { plain } from '../helpers/programs/plain.ts';

it.each([
  ['room', 'no-room'],
  ['best-copy', 'data-at-risk'],
  ['rights', 'access-denied'],
])('refuses by the rule %s with the reason %s', (rule, reason) => {
  expect(() => refuseObjections([{ rule, ...refused('No.', 'Mend it.') }])).toThrow(
    expect.objectContaining({
      reason,
      hint: 'Nothing was changed. Mend it.',
      remedies: [{ text: 'Mend it.' }],
    }),
  );
});

it('warns once of each unknown fact', () => {
  const results = [unknown('users', 'A.'), unknown('users', 'B.'), unknown('settings', 'C.')].map((one) => ({
    rule: 'setup',
    ...one,
  }));
  expect(plain(preflightNotes({ results, memory: [] }, false))).toMatchObject([
    { message: 'A. The same holds for 1 more node.' },
    { message: 'C.' },
  ]);
});

it('marks findings as states, and their shared remedies as they are meant', () => {
  const remedies = [inspect('Start it'), asAlternative({ ...inspect('Give it up'), discards: 'its keys' })];
  const findings = ['A is down.', 'B is down.'].map((message) => ({
    ...finding('master-unavailable', 'error', message, []),
    remedies,
    cure: remedies,
  }));
  const explained = explainInParts(clusterOf(threeMasters), findings);
  expect(rendered(hintText(explained))).toBe(
    'A is down.\nStart it.\nGive it up, which discards its keys.\nB is down.',
  );
  expect(plain(explained)).toEqual([
    { text: 'A is down.', isState: true },
    { action: 'inspect', text: 'Start it' },
    { action: 'inspect', text: 'Give it up', discards: 'its keys', alternative: true },
    { text: 'B is down.', isState: true },
  ]);
});

it('shows the remedy for a risky CONFIG REWRITE, as a string', () => {
  const remedy = say`To list them: ${advice`grep -oE ${'^user .*'} ${'a.conf'}`}`;
  const facts: Partial<Facts> = { rewriteRisks: [{ outcome: 'note', message: 'It repeats lines.', remedy }] };
  expect(rewriteRule.judge(facts as Facts)?.map(shownResult)).toMatchObject([
    { remedy: "To list them: `grep -oE '^user .*' a.conf`" },
  ]);
});
