/** Models all settings and users of a node. They include secrets, so they are never part of an event or a plan. Pure. */

import { say, type Text } from '../../core/text.ts';
import type { AclList } from '../../protocol/text/acl-rules.ts';
import {
  allowSameSharedCommands,
  type Categories,
  differingParts,
  type Rules,
  rulesAbout,
  type UserPart,
  userParts,
  withoutLacking,
} from '../../protocol/text/acl-rules.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { brandedVersion } from '../../protocol/text/server-replies.ts';
import type { ClusterNode } from '../model/topology.ts';
import type { Users } from './acl-users.ts';

export type SetupPart = 'settings' | 'users' | 'categories';

export interface Setup extends AclList {
  readonly node: Pick<ClusterNode, 'id' | 'address' | 'busPort'>;
  readonly info: InfoFields;
  /** By canonical name; `name` is one that this server knows. This, the ACL and the categories are empty unless they were queried. */
  readonly settings: ReadonlyMap<string, { readonly name: string; readonly value: Buffer }>;
  readonly categories: Categories;
  /** The optional parts that it has refused, which are empty too. */
  readonly denied: readonly SetupPart[];
  /** How it logs in to a master. */
  readonly login: Login;
}

export interface Login {
  /** "" for AUTH without a user. */
  readonly user: string;
  /** As an ACL rule: "#HASH" or "nopass". */
  readonly password: string;
}

export function settingOf({ settings }: Setup, name: string): string | undefined {
  return settings.get(name)?.value.toString();
}

/** A replica without a password sends no AUTH, whatever its masteruser is. */
export function userOf({ user, password }: Login): string {
  return user === '' || password === 'nopass' ? 'default' : user;
}

export function acceptsReplica(users: Setup['users'], login: Login): boolean {
  const rules = users.get(userOf(login)) ?? [];
  // AUTH without a user is an error on a server without a password, and a replica gives up after it.
  const isOpen = login.user !== '' && rules.includes('nopass');
  return rules.includes('on') && (isOpen || rules.includes(login.password));
}

/** Servers before 7.2 reword rules by their own categories, so users are the same if they are on either server, or in the commands that both have. */
export function userDifference(
  name: string,
  a: Setup,
  b: Setup,
  among: 'users' | 'roles' = 'users',
): (UserPart | 'missing')[] {
  const [left, right] = [a[among].get(name), b[among].get(name)];
  if (left === undefined || right === undefined) return left === right ? [] : ['missing'];
  const onSecond = differingParts(left, right, b.categories);
  const parts = differingParts(left, right, a.categories).filter((part) => onSecond.includes(part));
  const areAlike = () =>
    isOtherRelease(a, b) && allowSameSharedCommands([left, a.categories], [right, b.categories]);
  return parts.filter((part) => part !== 'commands' || !areAlike());
}

/** The users or roles of `source` that `target` lacks or defines otherwise. */
export function differingNames(among: 'users' | 'roles', source: Setup, target: Setup): string[] {
  return [...source[among].keys()].filter((name) => userDifference(name, source, target, among).length > 0);
}

/** Warnings for whoever copies the users of this node. */
export function uncopiedLines({ node, otherLines }: Setup): Text[] {
  return [...otherLines.keys()].map(
    (kind) =>
      say`trib does not know the "${kind}" lines in ACL LIST of ${mention(node)}, and does not copy them. Set them by hand.`,
  );
}

export function isOtherRelease(a: Setup, b: Setup): boolean {
  return brandedVersion(a.info) !== brandedVersion(b.info);
}

export function isOpen({ users }: { readonly users: Users }, user: string): boolean {
  return ['on', 'nopass'].every((rule) => users.get(user)?.includes(rule));
}

/** The rules that a user of `source` gets on `target`. Parts that do not differ keep their wording, and so their effect. */
export function copiedRules(name: string, source: Setup, target: Setup): Rules {
  const differing = userDifference(name, source, target);
  const wanted = withoutLacking(source.users.get(name) ?? [], source.categories, target.categories);
  const own = target.users.get(name);
  return own === undefined
    ? wanted
    : userParts.flatMap((part) => rulesAbout(part, differing.includes(part) ? wanted : own));
}
