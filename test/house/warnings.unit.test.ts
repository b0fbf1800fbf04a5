/** A warning about data or a password needs the flag that has accepted the risk, or the reason why trib cannot prevent it. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { TribError } from '../../src/core/errors.ts';
import { unavoidableRisks } from '../../src/core/unavoidable.ts';
import { warningIfAccepted } from '../../src/events/events.ts';
import { plain } from '../helpers/programs/plain.ts';

const root = join(import.meta.dirname, '../..');
const ofData = /\b(?:los(?:e|es|t|s|ing)|password|overwrites?|discards?|come back|still have keys)\b/i;

/** These warnings have such a word, but their keys and passwords are safe, or their run fails anyway. */
const harmless = [
  'The replication user loses a password',
  'which requires a password',
  'the new timeout at the next restart',
  'if it were elected without the data of its new master',
  'trib has detached',
];

/** The arguments of each plain warning, with the constants that they name. */
function warningsIn(source: string): string[] {
  return [...source.matchAll(/(?<!function )\b(?:warning|writeWarning|warn)\(/g)].map(
    ({ index, 0: call }) => {
      let end = index + call.length;
      for (let depth = 1; depth > 0; end++)
        depth += Number(source[end] === '(') - Number(source[end] === ')');
      const text = source.slice(index + call.length, end - 1);
      const constants = [...text.matchAll(/(?:^\s*|\$\{)(\w+)(?=\s*(?:[,}]|$))/g)].map(([, name]) => {
        const start = source.lastIndexOf(`const ${name} =`, index);
        return start < 0 ? '' : source.slice(start, source.indexOf(';\n', start));
      });
      return [text, ...constants].join(' ');
    },
  );
}

function isUngrounded(text: string): boolean {
  return (
    ofData.test(text) && !text.includes('unavoidable(') && !harmless.some((words) => text.includes(words))
  );
}

it('no plain warning is about data or a password', () => {
  const files = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.ts') && !file.startsWith('node'),
  );
  const found = files.flatMap((file) =>
    warningsIn(readFileSync(join(root, 'src', file), 'utf8'))
      .filter(isUngrounded)
      .map((text) => `${file}: ${text}`),
  );
  expect(found).toEqual([]);
});

it('that search sees a message in a constant', () => {
  const source = "const message = 'A restart loses the keys.';\nemit(warning(message));";
  expect(warningsIn(source).filter(isUngrounded)).toHaveLength(1);
});

it('a risk that no flag has accepted is an error', () => {
  const risk = new TribError('unsafe', 'Keys can be lost.');
  expect(() => warningIfAccepted(undefined, risk)).toThrow(risk);
  expect(plain(warningIfAccepted(true, risk))).toMatchObject({ severity: 'warning', message: risk.message });
});

it.each(Object.values(unavoidableRisks))('the manual says once: %s', (sentence) => {
  expect(readFileSync(join(root, 'docs/safety.md'), 'utf8').split(sentence)).toHaveLength(2);
});
