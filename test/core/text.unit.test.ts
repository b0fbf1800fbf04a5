/** The parts of a text come from the code that makes it, and never from its words. */
import { expect, it } from 'vitest';
import { advice, adviceKey, remediesOf } from '../../src/core/advice.ts';
import { rendered } from '../../src/core/render.ts';
import { asClause, capital } from '../../src/core/sentence.ts';
import { shortList } from '../../src/core/short-list.ts';
import { distinctTexts, joinText, mapMentions, say, type Text, withDetails } from '../../src/core/text.ts';
import { mention } from '../../src/protocol/text/addresses.ts';

const marked = (text: Text): string => rendered(mapMentions(text, ({ of, words }) => `<${of} ${words}>`));

it('finds flags in a template, but not in its values', () => {
  expect(marked(say`Add --yes (or --no-save) to keep ${'--yes a:1'}.`)).toBe(
    'Add <flag --yes> (or <flag --no-save>) to keep --yes a:1.',
  );
});

it('keeps a detail with its remedy, and gives no meaning to indentation', () => {
  const texts = (hint: Text): string[] => remediesOf(hint).map(({ text }) => rendered(text));
  expect(texts(withDetails('Start:', ['a', 'b']))).toEqual(['Start:\n  a\n  b']);
  expect(texts(joinText(['Start:', '  a']))).toEqual(['Start:', '  a']);
});

it('names a node that has lost its address by its ID', () => {
  const id = 'ab'.repeat(20);
  expect(rendered(mention({ id, address: { host: '', port: 0 } }))).toBe('abababab...');
  expect(rendered(mention({ id, address: { host: '::1', port: 7000 } }))).toBe('[::1]:7000');
});

it('changes the case of words, but not of a node', () => {
  expect(marked(asClause(say`${mention('DB:1')} is down.`))).toBe('<node DB:1> is down');
  expect(marked(capital(say`stop ${mention('db:1')}`))).toBe('Stop <node db:1>');
});

it('keeps the nodes of a shortened list', () => {
  const nodes = ['a:1', 'b:1', 'c:1', 'd:1', 'e:1'].map(mention);
  expect(marked(shortList(nodes, ', ', { maxLength: 20 }))).toBe('<node a:1>, <node b:1> and 3 more');
});

it('counts equal texts once', () => {
  const down = (name: string): Text => say`${mention(name)} is down.`;
  expect(distinctTexts(['a:1', 'b:1', 'a:1'].map(down)).map(rendered)).toEqual([
    'a:1 is down.',
    'b:1 is down.',
  ]);
});

it('takes advice that reads the same for equal, whatever it mentions', () => {
  const command = advice`trib check a:1`;
  const [fresh, stored] = ['a:1 --no-save', say`${mention('a:1')} --no-save`].map((words) => ({
    text: say`${words}: ${command}`,
  }));
  expect(adviceKey(fresh)).toBe(adviceKey(stored));
  expect(adviceKey(mention('a:1'))).toBe(adviceKey('a:1'));
  expect(adviceKey(command)).not.toBe(adviceKey('trib check a:1'));
});
