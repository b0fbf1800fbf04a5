/** A hint carries the flag that it advises, and the command line turns that into a whole command. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { readerOf, type Sides } from '../../../src/cli/access/advised-access.ts';
import type { Token } from '../../../src/cli/usage/typed-flags.ts';
import {
  advice,
  asAlternative,
  type Hint,
  hintText,
  orWithFlag,
  withFlag,
} from '../../../src/core/advice.ts';
import { nextCommands } from '../../../src/core/next.ts';
import { remediesFor, rendered } from '../../../src/core/render.ts';
import { hideSecrets } from '../../../src/core/secrets.ts';
import { say, type Text } from '../../../src/core/text.ts';

const [boolean, option] = [{ type: 'boolean' }, { type: 'option' }];
const ownFlags: Record<string, { type: string; helpValue?: string }> = {
  ...{ yes: boolean, drain: boolean, 'allow-data-loss': boolean, replace: boolean },
  ...{ engine: option, from: option, 'from-user': option, exec: { ...option, helpValue: 'COMMAND' } },
  'join-timeout': { ...option, helpValue: 'TIME' },
};
const baseFlags: typeof ownFlags = { json: boolean, tls: boolean, pass: option, user: option };

function sidesOf(line: string, isTranslated = false, user?: string): Sides {
  const [command = '', ...words] = line.split(' ');
  const tokens = words.map((word): Token => {
    const [flag = '', value] = word.slice(2).split('=');
    return word.startsWith('--')
      ? { type: 'flag', flag, input: value ?? word }
      : { type: 'arg', input: word };
  });
  const typedLine = { command, tokens, ownFlags, baseFlags, isTranslated };
  return { cluster: { addresses: ['a:1'], settings: user === undefined ? {} : { user } }, typedLine };
}

const nextOf = (hint: Hint, sides: Sides) =>
  nextCommands('Refused.', remediesFor(readerOf(sides), hint)).map(
    ({ command, alternative }) => `${alternative ? 'or ' : ''}${command.join(' ')}`,
  );

describe('The next command after advice to add a flag', () => {
  it.each([
    ['reshard a:1 --engine=atomic --yes --json', '--engine migrate', 'reshard a:1 --yes --engine migrate'],
    ['create a:1 --tls --pass=hunter2', '--join-timeout', 'create a:1 --tls --join-timeout TIME'],
    ['del-node a:1 b:1 --yes', '--drain', 'del-node a:1 b:1 --drain'],
    ['del-node a:1 b:1 --drain --yes', '--engine migrate', 'del-node a:1 b:1 --drain --engine migrate'],
    ['fix a:1 --yes', '--allow-data-loss', 'fix a:1 --allow-data-loss'],
    ['restart a:1 --exec=login', '--tls', 'restart a:1 --exec COMMAND --tls'],
    [
      'import rediss://:pw@a:1/2 --from=redis://:p@w@b:1/3',
      '--replace',
      'import rediss://a:1/2 --from redis://b:1/3 --replace',
    ],
  ])('repeats %s with %s', (typed, flag, wanted) => {
    expect(nextOf(withFlag('Whatever it says.', flag), sidesOf(typed))).toEqual([`trib ${wanted}`]);
  });

  it('keeps the user of a URL', () => {
    const sides = sidesOf('fix redis://ops:pw@a:1', false, 'ops');
    expect(nextOf(withFlag('Add it.', '--tls'), sides)).toEqual(['trib fix redis://a:1 --user ops --tls']);
  });

  it('is missing for words alone, for a flag that the command lacks, and for a line with a password', () => {
    onTestFinished(hideSecrets(() => ['hunter2']));
    expect(nextOf('To go on, add --drain.', sidesOf('del-node a:1'))).toEqual([]);
    expect(nextOf(withFlag('Add it.', '--partial'), sidesOf('fix a:1'))).toEqual([]);
    expect(nextOf(withFlag('Add it.', '--tls'), sidesOf('fix a:1 --from=hunter2'))).toEqual([]);
    expect(nextOf(withFlag('Add it.', '--tls'), sidesOf('call a:1 auth'))).toEqual([]);
  });

  it('is an alternative after another way, and after trib resume', () => {
    const sides = sidesOf('fix a:1');
    expect(nextOf(orWithFlag('Repair it, or add it.', '--tls'), sides)).toEqual(['or trib fix a:1 --tls']);
    expect(nextOf(asAlternative(withFlag('Add it.', '--tls')), sides)).toEqual(['or trib fix a:1 --tls']);
    expect(
      nextOf([withFlag('Add it.', '--tls'), say`To continue: ${advice`trib resume a:1`}`], sides),
    ).toEqual(['trib resume a:1', 'or trib fix a:1 --tls']);
  });
});

describe('Advice to add a flag under trib --cluster', () => {
  const textOf = (text: Text, flag: string) =>
    rendered(hintText(remediesFor(readerOf(sidesOf('reshard a:1', true)), withFlag(text, flag))));

  it('gets the whole command if redis-cli lacks that flag', () => {
    expect(textOf('Empty it first.', '--drain')).toBe(
      'Empty it first. That needs the command without --cluster: `trib reshard a:1 --drain`',
    );
  });

  it.each(['--engine migrate', '--allow-data-loss'])(
    'stays as it is for %s, which --cluster takes',
    (flag) => {
      expect(textOf(`Add ${flag}.`, flag)).toBe(`Add ${flag}.`);
    },
  );

  it('names the option if redis-cli has one', () => {
    expect(textOf(say`Add --replace.`, '--replace')).toBe('Add --cluster-replace.');
    expect(textOf(say`Add --tls.`, '--tls')).toBe('Add --tls.');
  });

  it('leaves a flag in foreign text as it is', () => {
    const key = '--replace';
    expect(textOf(say`The key ${key} exists. Add --replace.`, '--replace')).toBe(
      'The key --replace exists. Add --cluster-replace.',
    );
  });
});
