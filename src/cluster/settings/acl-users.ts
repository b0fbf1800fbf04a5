/** Compares the ACL users of servers. Pure. Rules contain hashes of passwords, so only names may be shown. */
import { rolesIn, rulesAbout } from '../../protocol/text/acl-rules.ts';

/** The rules of each user by name, as ACL LIST reports them. */
export type Users = ReadonlyMap<string, readonly string[]>;

/** Parses the users in ACL LIST. Each role of a user becomes one rule, "role=NAME RULE...", so users differ if their roles do. */
export function parseUsers(lines: readonly string[]): Users {
  const split = lines.map((line) => line.split(' '));
  const entriesOf = (wanted: string) =>
    split.filter(([kind]) => kind === wanted).map(([, name = '', ...rules]) => [name, rules] as const);
  const roles = new Map(entriesOf('role'));
  const withRoles = (rules: readonly string[]): string[] => [
    ...rules.filter((rule) => !rule.startsWith('role=')),
    ...rolesIn(rules).map((role) => `role=${role} ${roles.get(role)?.toSorted().join(' ')}`),
  ];
  return new Map(entriesOf('user').map(([name, rules]) => [name, withRoles(rules)]));
}

export function enabledUsers(users: Users): string[] {
  return [...users].flatMap(([name, rules]) => (rules.includes('on') ? [name] : []));
}

/** True if the user may run every command on every key. */
export function isUnrestricted(rules: readonly string[]): boolean {
  return rules.includes('+@all') && rules.includes('~*') && !rules.some((rule) => rule.startsWith('-'));
}

/** True if no client that logs in as the `wanted` user can log in as the `found` one. */
export function refusesLogins(wanted: readonly string[] = [], found: readonly string[] = []): boolean {
  const hashes = wanted.filter((rule) => rule.startsWith('#'));
  const accepts = hashes.length === 0 || found.some((rule) => rule === 'nopass' || hashes.includes(rule));
  return wanted.includes('on') && !(found.includes('on') && accepts);
}

/** A user line without rules about channels allows all before Redis 7.0, and none since. */
export function losesAllChannels(wanted: readonly string[] = [], found: readonly string[] = []): boolean {
  return (
    wanted.includes('&*') && found.includes('resetchannels') && !found.some((rule) => rule.startsWith('&'))
  );
}

/**
 * Names the enabled users of `wanted` that `found` lacks or defines otherwise. Each version words the same permissions
 * for commands and channels in its own way, so those are compared only if `isSameVersion`.
 */
export function compareUsers(
  wanted: Users,
  found: Users,
  isSameVersion: boolean,
): { readonly missing: string[]; readonly different: string[] } {
  const compared = isSameVersion ? /^(?!.*sanitize-payload$)/ : /^(?:on$|off$|nopass$|role=|[#~%])/;
  const textOf = (rules: readonly string[] = []): string =>
    rules
      .filter((rule) => compared.test(rule))
      .sort()
      .join(' ');
  const names = enabledUsers(wanted);
  return {
    missing: names.filter((name) => !found.has(name)),
    different: names.filter(
      (name) => found.has(name) && textOf(wanted.get(name)) !== textOf(found.get(name)),
    ),
  };
}

/** True if the default user is known to have the same passwords on all nodes. ACL rules change them without requirepass. */
export function shareDefaultPassword(all: readonly (Users | undefined)[]): boolean {
  const passwords = all
    .map((users) => users?.get('default'))
    .map((rules) => rules && rulesAbout('passwords', rules).sort().join());
  return passwords.every((own) => own !== undefined && own === passwords[0]);
}
