/** Reconciles the users in directives and in an ACL file with the password of `trib up`, and hashes their passwords. */
import { createHash } from 'node:crypto';
import { TribError } from '../../core/errors.ts';
import type { Directive, Directives } from '../../local/directives.ts';
import { lastValue } from '../../local/directives.ts';
import { ALL_RIGHTS } from '../../local/password.ts';
import type { StartRequest } from '../../local/start.ts';
import { ACL_FILE } from '../../local/start.ts';
import type { Credentials } from '../../protocol/text/addresses.ts';
import { canonicalName } from '../../protocol/text/directives.ts';
import { readConfigLines } from './directive-flags.ts';

/** Throws a TribError ("usage") if trib or the replicas could not log in, or if the password would not be required. */
export async function withUsers(
  given: Directives,
  credentials: Credentials | undefined,
): Promise<Pick<StartRequest, 'directives' | 'aclText'>> {
  const { username = 'default' } = credentials ?? {};
  // With --user, trib turns the default user off in its own way.
  const isRepeated = ([name, user, ...rules]: Directive): boolean =>
    name === 'user' && user === 'default' && username !== 'default' && rules.includes('off');
  const directives = withoutMasterauth(given, credentials)
    .filter((directive) => directive[0] !== 'aclfile' && !isRepeated(directive))
    .map(withHashes);
  const file = lastValue(given, 'aclfile');
  const inFile = (file ? await readAclFile(file) : []).filter(
    (line) => username === 'default' || !admitsAnyone(line),
  );
  requireEnabled([...directives, ...inFile], username);
  if (credentials !== undefined) requirePassword([...directives, ...inFile], credentials);
  if (!file) return { directives };
  // Servers with an ACL file ignore requirepass.
  const missing = usersFor(credentials).filter(
    ([, name]) => !inFile.some(([keyword, other]) => keyword === 'user' && other === name),
  );
  return {
    directives: [...directives, ['aclfile', ACL_FILE]],
    aclText: [...inFile, ...missing].map((words) => `${words.join(' ')}\n`).join(''),
  };
}

/** Replicas get the password of the nodes, unless they have a user of their own. */
function withoutMasterauth(directives: Directives, credentials: Credentials | undefined): Directives {
  if (directives.some(([name]) => canonicalName(name) === 'masteruser')) return directives;
  const isMasterauth = ([name]: Directive): boolean => canonicalName(name) === 'masterauth';
  const password = directives.findLast(isMasterauth)?.[1];
  if (password && password !== credentials?.password)
    throw new TribError(
      'usage',
      'masterauth differs from the password of the nodes. Omit it: replicas get the password from requirepass or REDISCLI_AUTH.',
    );
  return directives.filter((directive) => !isMasterauth(directive));
}

/** Unlike redis.conf, an ACL file has no quoting. */
async function readAclFile(file: string): Promise<Directives> {
  return (await readConfigLines(file)).map(({ text, place }) => {
    const [keyword, name, ...rules] = text.split(/[ \t]+/);
    if ((keyword !== 'user' && keyword !== 'role') || name === undefined)
      throw new TribError('usage', `${place}: expected "user NAME RULES".`);
    return withHashes([keyword, name, ...rules]);
  });
}

function withHashes(directive: Directive): Directive {
  const [keyword, name, ...rules] = directive;
  if (keyword !== 'user') return directive;
  if (/[\s>]/.test(name))
    throw new TribError('usage', 'The directive user takes a name, and then each rule as a word of its own.');
  return [keyword, name, ...rules.map(hashedRule)];
}

function hashedRule(rule: string): string {
  const mark = { '>': '#', '<': '!' }[rule.charAt(0)];
  return mark === undefined ? rule : mark + createHash('sha256').update(rule.slice(1)).digest('hex');
}

/** Replaces only the passwords of the default user, which CONFIG REWRITE adds to every file. */
export function withDefaultPassword(directive: Directive, password: string | undefined): Directive {
  const [keyword, name, ...rules] = directive;
  if (keyword !== 'user' || name !== 'default' || password === undefined || hasPassword(rules, password))
    return directive;
  return [keyword, name, ...rules.filter((rule) => !/^(?:nopass$|[><#!])/.test(rule)), `>${password}`];
}

function hasPassword(rules: readonly string[], password: string): boolean {
  return rules.map(hashedRule).includes(hashedRule(`>${password}`));
}

function admitsAnyone([keyword, name, ...rules]: Directive): boolean {
  return keyword === 'user' && name === 'default' && rules.includes('nopass') && !rules.includes('off');
}

function usersFor(credentials: Credentials | undefined): Directives {
  if (credentials === undefined) return [];
  const { username = 'default', password } = credentials;
  const own: Directive = ['user', username, 'on', hashedRule(`>${password}`), ALL_RIGHTS];
  return username === 'default' ? [own] : [['user', 'default', 'off'], own];
}

function requireEnabled(directives: Directives, username: string): void {
  for (const [keyword, name, ...rules] of directives)
    if (keyword === 'user' && name === username && rules.lastIndexOf('off') > rules.lastIndexOf('on'))
      throw new TribError(
        'usage',
        `The user ${name} is turned off, so trib cannot log in. Give another --user, and its password.`,
      );
}

function requirePassword(directives: Directives, { username = 'default', password }: Credentials): void {
  for (const directive of directives) {
    const [keyword, name, ...rules] = directive;
    if (keyword !== 'user') continue;
    if (admitsAnyone(directive))
      throw new TribError(
        'usage',
        'The user default has nopass, so the nodes would not require the password. Remove one of the two.',
      );
    if (name === username && !hasPassword(rules, password))
      throw new TribError(
        'usage',
        `The rules of the user ${name} lack the given password. Give one of its passwords, or another --user.`,
      );
  }
}
