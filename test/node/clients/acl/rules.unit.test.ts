import { describe, expect, it } from 'vitest';
import { CommandIndex } from '../../../../src/node/clients/acl/command-index.ts';
import { userLine } from '../../../../src/node/clients/acl/describe.ts';
import { applyRule, mergeSelectors } from '../../../../src/node/clients/acl/rules.ts';
import { User } from '../../../../src/node/clients/acl/user.ts';
import { readAclFile, type UserTable } from '../../../../src/node/clients/acl/user-table.ts';
import { allRows } from '../../../../src/node/command-list.ts';
import { type Command, createCommandTable } from '../../../../src/node/commands/table/table.ts';
import { fc, forAll } from '../../../helpers/data/for-all.ts';

const table = createCommandTable(allRows);
const settings = { commands: new CommandIndex(table.rows), allChannels: false, warn: () => {} };

function userWith(...words: string[]): User {
  const user = new User('ann', settings.commands, settings.allChannels);
  const merged = mergeSelectors(words);
  if ('unmatched' in merged) throw new Error(`no end of ${merged.unmatched}`);
  for (const rule of merged.rules) {
    const refusal = applyRule(user, rule, settings);
    if (refusal !== undefined) throw new Error(`${rule}: ${refusal}`);
  }
  user.updateUnrestricted();
  return user;
}

function denial(user: User, ...argv: string[]): string {
  const found = user.denial(table.lookup(argv) as Command, argv);
  return found === undefined ? 'allowed' : `${found.reason} ${found.index}`;
}

const commandNames = settings.commands.all.map(({ fullName }) => fullName);
const category = fc.constantFrom(
  'read',
  'write',
  'string',
  'keyspace',
  'fast',
  'slow',
  'admin',
  'dangerous',
  'all',
);
const commandRule = fc.oneof(
  fc.tuple(fc.constantFrom('+', '-'), fc.constantFrom(...commandNames)).map(([sign, name]) => sign + name),
  fc.tuple(fc.constantFrom('+@', '-@'), category).map(([sign, name]) => sign + name),
  fc.constantFrom('+select|0', '+select|1', '+debug|sleep'),
);
const patternRule = fc
  .tuple(fc.constantFrom('~', '%R~', '%W~', '%RW~', '&'), fc.constantFrom('a*', 'b?', '[x-z]', ''))
  .map(([sign, pattern]) => sign + pattern);
const selectorRules = fc.array(fc.oneof(commandRule, patternRule), { maxLength: 12 });
const userRules = fc.tuple(
  fc.subarray(['on', 'nopass', '>one', '>two', 'sanitize-payload', 'skip-sanitize-payload']),
  selectorRules,
  fc.array(
    selectorRules.map((rules) => `(${rules.join(' ')})`),
    { maxLength: 2 },
  ),
);

describe('userLine', () => {
  it('describes a user in rules that recreate it', async () => {
    await forAll([userRules], { numRuns: 60 }, ([flags, root, selectors]) => {
      const user = userWith(...flags, ...root, ...selectors);
      const line = userLine(user);
      const again = (readAclFile(line, 'users.acl', settings) as UserTable).get('ann') as User;
      expect(userLine(again)).toBe(line);
      for (const [i, selector] of user.selectors.entries()) {
        const allowedBy = (one: typeof selector | undefined): unknown[] =>
          [...settings.commands.all].map(
            (command) => one?.commands.has(command) || one?.commands.firstArgumentsOf(command),
          );
        expect(allowedBy(again.selectors[i])).toEqual(allowedBy(selector));
      }
    });
  });
});

describe('permissions of a user', () => {
  it('distinguish commands, subcommands and first arguments', () => {
    const user = userWith('+get', '+config|get', '+select|0', '+@hash', '-hdel', 'allkeys');
    expect(denial(user, 'GET', 'k')).toBe('allowed');
    expect(denial(user, 'config', 'get', 'port')).toBe('allowed');
    expect(denial(user, 'config', 'set', 'port', '1')).toBe('command 0');
    expect(denial(user, 'select', '0')).toBe('allowed');
    expect(denial(user, 'select', '1')).toBe('command 0');
    expect(denial(user, 'hset', 'k', 'f', 'v')).toBe('allowed');
    expect(denial(user, 'hdel', 'k', 'f')).toBe('command 0');
    expect(denial(user, 'auth', 'x')).toBe('allowed');
  });

  it('stay apart for users that began with the same rules', () => {
    const [ann, bob] = [userWith('+@read', '+set', '~*'), userWith('+@read', '+set', '~*')];
    applyRule(ann, '-get', settings);
    applyRule(bob, '+del', settings);
    expect([denial(ann, 'get', 'k'), denial(bob, 'get', 'k')]).toEqual(['command 0', 'allowed']);
    expect([denial(ann, 'del', 'k'), denial(bob, 'del', 'k')]).toEqual(['command 0', 'allowed']);
  });

  it('distinguish reading and writing for each key', () => {
    const user = userWith('+@all', '%R~r*', '%W~w*', '~both*');
    expect(denial(user, 'get', 'r1')).toBe('allowed');
    expect(denial(user, 'get', 'w1')).toBe('key 1');
    expect(denial(user, 'set', 'w1', 'v')).toBe('allowed');
    expect(denial(user, 'set', 'w1', 'v', 'GET')).toBe('key 1');
    expect(denial(user, 'set', 'both', 'v', 'GET')).toBe('allowed');
    expect(denial(user, 'copy', 'r1', 'w1')).toBe('allowed');
    expect(denial(user, 'copy', 'r1', 'r2')).toBe('key 2');
    expect(denial(user, 'eval', 'return 1', '2', 'both', 'r1')).toBe('key 4');
    expect(denial(user, 'ping')).toBe('allowed');
  });

  it('cover channels, and patterns only literally', () => {
    const user = userWith('+@all', '&news.*');
    expect(denial(user, 'publish', 'news.a', 'm')).toBe('allowed');
    expect(denial(user, 'publish', 'other', 'news.a')).toBe('channel 1');
    expect(denial(user, 'subscribe', 'news.a', 'other')).toBe('channel 2');
    expect(denial(user, 'psubscribe', 'news.*')).toBe('allowed');
    expect(denial(user, 'psubscribe', 'news.a*')).toBe('channel 1');
    expect(denial(user, 'unsubscribe', 'other')).toBe('allowed');
    expect(denial(user, 'ssubscribe', 'other')).toBe('channel 1');
  });

  it('require one selector that allows everything; a denial names the closest one', () => {
    const user = userWith('+get', '~a*', '(+set', '~b*)', '(+mset', '~x', '~y)');
    expect(denial(user, 'set', 'b', '1')).toBe('allowed');
    expect(denial(user, 'set', 'a', '1')).toBe('key 1');
    expect(denial(user, 'mset', 'x', '1', 'z', '1')).toBe('key 3');
    expect(denial(user, 'del', 'a')).toBe('command 0');
  });

  it('are unrestricted only if no command was ever removed', () => {
    expect(userWith('+@all', '~*', '&*').unrestricted).toBe(true);
    expect(userWith('+@all', '~*', '&*', '-get').unrestricted).toBe(false);
    expect(userWith('+@all', '~*', '&*', '-get', '+get').unrestricted).toBe(false);
    expect(userWith('+get', '(+@all ~* &*)').unrestricted).toBe(true);
  });
});

describe('readAclFile', () => {
  it('rejects an invalid file as a whole and reports all errors', () => {
    const text = 'user a on >secret\n\nuser a on\nuser b +no >x <y !z\nno user\nuser c (+get\n';
    expect(readAclFile(text, 'f.acl', settings)).toBe(
      "WARNING: Duplicate user 'a' found on line 3. " +
        "f.acl:4: Error in applying operation '+no': Unknown command or category name in ACL. " +
        'f.acl:4: The password you are trying to remove from the user does not exist. ' +
        'f.acl:5 should start with user keyword followed by the username. ' +
        'f.acl:6: Unmatched parenthesis in selector definition.',
    );
  });

  it('accepts or rejects any input without throwing', async () => {
    await forAll([fc.uint8Array({ maxLength: 200 })], (bytes) => {
      const text = String.fromCharCode(...bytes);
      expect(['string', 'object']).toContain(typeof readAclFile(`user x ${text}`, 'f.acl', settings));
    });
  });
});
