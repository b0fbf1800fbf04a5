/** Refuses changes of settings and users that would lock out replicas or trib itself. Pure. */

import { namesOf, nodeById, type Topology } from '../cluster/model/topology.ts';
import { isUnrestricted } from '../cluster/settings/acl-users.ts';
import {
  acceptsReplica,
  copiedRules,
  isOpen,
  isOtherRelease,
  type Login,
  type Setup,
  userOf,
} from '../cluster/settings/setup.ts';
import { withFlag } from '../core/advice.ts';
import { listOf } from '../core/counted.ts';
import { say, type Text } from '../core/text.ts';
import type { PreflightResult } from '../plan/reports.ts';
import type { UserChanges } from '../plan/steps/copy-users.ts';
import { type CopyUsers, commandsFor } from '../plan/steps/copy-users.ts';
import type { SetConfig } from '../plan/steps/set-config.ts';
import type { Rules } from '../protocol/text/acl-rules.ts';
import { allows, commandsIn, parentOf, rolesIn, rulesAbout } from '../protocol/text/acl-rules.ts';
import { mention } from '../protocol/text/addresses.ts';
import { brandedVersion } from '../protocol/text/server-replies.ts';
import type { SetupFacts } from './facts.ts';
import { type Rule, refused, refusedUnless, unknown, warning } from './rule.ts';

export const loginsRule: Rule = {
  name: 'logins',
  reason: 'service-at-risk',
  holds: 'The change locks out neither replicas nor trib.',
  judge({ setups, topology, options }) {
    if (setups === undefined) return undefined;
    const { step, all } = setups;
    if (step.kind === 'copy-users') return judgeUsers(step, all, options.credentials?.username ?? 'default');
    if (step.name === 'requirepass') return judgePassword(setups);
    return ['masterauth', 'masteruser'].includes(step.name) ? judgeLogin(step, setups, topology) : undefined;
  },
};

/**
 * trib leaves masterauth alone on a node with a masteruser. If it is empty, the node logs in as the default user,
 * and a new password cuts it off.
 */
function judgePassword({ targets, password }: SetupFacts): PreflightResult[] {
  const cutOff = targets.filter(({ login }) => login.user !== '' && login.user !== userOf(login));
  if (password === 'nopass' || cutOff.length === 0) return [];
  const message = say`With a masteruser but no masterauth, ${namesOf(cutOff.map(({ node }) => node))} could no longer replicate.`;
  const remedy = "First set masterauth to the password of that user, or masteruser to ''.";
  return [refused(message, remedy)];
}

/** Any node of a shard can become its master. */
function judgeLogin(
  step: SetConfig,
  { all, targets, password }: SetupFacts,
  topology: Topology,
): PreflightResult[] {
  const shardOf = ({ node }: Setup): string => nodeById(topology, node.id)?.masterId ?? node.id;
  const isUser = step.name === 'masteruser';
  return targets.flatMap((target): PreflightResult[] => {
    const login = { ...target.login, ...(isUser ? { user: step.value ?? '' } : { password }) };
    const master = all.find((one) => shardOf(one) === shardOf(target) && !acceptsReplica(one.users, login));
    if (master === undefined) return [];
    const message = say`${mention(master.node)} would refuse the login of a replica with this ${step.name}.`;
    const remedy = isUser
      ? withFlag(
          'If that user has another password, add --allow-downtime, and set masterauth right afterwards.',
          '--allow-downtime',
        )
      : passwordRemedy(login.user || 'default');
    return [refusedUnless(isUser && step.downtime, message, remedy)];
  });
}

function passwordRemedy(user: string): string {
  return user === 'default'
    ? 'To change the password of the default user, set requirepass: masterauth follows it.'
    : `First add the password to the user ${user} on one node, and copy it with trib acl sync.`;
}

function judgeUsers(step: CopyUsers, all: readonly Setup[], ownUser: string): PreflightResult[] {
  const source = all.find(({ node }) => node.id === step.source.id);
  const from = mention(step.source);
  const logins = [...new Map(all.map(({ login }) => [JSON.stringify(login), login])).values()];
  const remedy = say`Correct that user on ${from}, or choose another node with --from.`;
  return step.targets.flatMap((changes) => {
    const target = all.find(({ node }) => node.id === changes.node.id);
    if (source === undefined || target === undefined) return [];
    const unfit = unsupportedRoles(changes.roles?.add ?? [], source, target);
    if (unfit.length > 0) return unfit;
    const copied = [...changes.add, ...changes.replace];
    const holders = [...target.users].flatMap(([name, rules]) =>
      rolesIn(rules).some((role) => changes.roles?.replace.includes(role)) ? name : [],
    );
    const changed = [...copied, ...changes.remove, ...holders];
    // trib has logged in to the source, so only the rights of its user can be wrong.
    const lost =
      changed.includes(ownUser) && source.categories.size > 0
        ? commandsFor(changes).filter((command) => !mayRun(source, ownUser, command))
        : [];
    const messages = [
      ...copied
        .filter((name) => !source.users.has(name))
        .map((name) => say`${from} no longer has the user ${name}.`),
      ...lost.map(
        (command) => say`trib's own user ${ownUser} would lose +${command}, which it lacks on ${from}.`,
      ),
    ];
    return [
      ...messages.map((message) => refused(message, remedy)),
      ...(holders.includes(ownUser) && lost.length === 0
        ? narrowedRole(ownUser, changes, source, target)
        : []),
      ...logins
        .filter((login) => changed.includes(userOf(login)) && serves(target, login) && !serves(source, login))
        .map((login) => cutOff(login, target, all, remedy)),
      ...changes.remove.map((name) => warning(`Deleting the user ${name} closes its connections.`)),
      ...(changes.save === 'aclfile' && dropsPassword(userOf(target.login), source, target)
        ? [unsavedLogin]
        : []),
      ...changes.replace.flatMap((name) => openLogin(name, source, target)),
      ...copied.flatMap((name) => changedRights(name, source, target)),
      ...target.denied.map((part) =>
        unknown(
          part,
          say`${mention(target.node)} does not let trib read its ${part}, so it is unknown whether replicas can still log in.`,
        ),
      ),
    ];
  });
}

/** The categories of a server list all its commands. */
export function unsupportedRoles(roles: readonly string[], source: Setup, target: Setup): PreflightResult[] {
  if (roles.length === 0 || target.roles.size > 0 || !isOtherRelease(source, target)) return [];
  const [name, what] = [mention(target.node), listOf('ACL role', roles)];
  if (target.categories.size === 0 || commandsIn(target.categories).includes('acl|setrole')) return [];
  return [
    refused(
      say`${name} cannot take the ${what}: ${brandedVersion(target.info)} has no roles.`,
      say`Upgrade it first, or replace the roles on ${mention(source.node)} by rules of the users.`,
    ),
  ];
}

/** Roles change before users, so for a moment trib's user has its former rules with the new roles. */
function narrowedRole(user: string, changes: UserChanges, source: Setup, target: Setup): PreflightResult[] {
  const between = { ...target, roles: new Map([...target.roles, ...source.roles]) };
  return commandsFor(changes)
    .filter((command) => mayRun(target, user, command) && !mayRun(between, user, command))
    .map((command) =>
      refused(
        say`trib's own user ${user} would lose +${command} on ${mention(target.node)} when its role changes.`,
        'Log in as a user whose roles do not change.',
      ),
    );
}

/** A node that has lost its users lets anyone replicate. That must not prevent its repair while no replica relies on it. */
function cutOff(login: Login, target: Setup, all: readonly Setup[], remedy: Text): PreflightResult {
  const message = say`Replicas could no longer replicate from ${mention(target.node)} as the user ${userOf(login)}.`;
  const isBare = (one: Setup): boolean => one.users.size === 1 && isOpen(one, 'default');
  const isRepair =
    isBare(target) &&
    target.info.get('connected_slaves') === '0' &&
    all.filter(isBare).length * 2 <= all.length;
  if (!isRepair) return refused(message, remedy);
  return warning(
    message,
    'Afterwards, give the nodes a masteruser and a masterauth that fit these users, with trib config set.',
  );
}

/** A node that has lost its users in a restart has a default user without a password. */
function openLogin(user: string, source: Setup, target: Setup): PreflightResult[] {
  if (!isOpen(source, user) || isOpen(target, user)) return [];
  const message = say`Anyone could log in as the user ${user}, which has no password on ${mention(source.node)}.`;
  const remedy =
    "Copy from a node that has the password. To remove it on purpose, set requirepass to '' with trib config set.";
  return [refusedUnless(user !== 'default', message, remedy)];
}

/** ACL SAVE does not save masterauth, and no command shows what the configuration file has. */
const unsavedLogin = warning(
  'The replication user loses a password. A node whose configuration file still has it as masterauth cannot replicate after a restart: set masterauth with --rewrite.',
);

function dropsPassword(user: string, source: Setup, target: Setup): boolean {
  const passwordsOn = ({ users }: Setup) => rulesAbout('passwords', users.get(user) ?? []);
  return passwordsOn(target).some((password) => !passwordsOn(source).includes(password));
}

/** Servers before 7.2 reword rules by their own categories, and the same words allow other commands on another release. */
export function changedRights(user: string, source: Setup, target: Setup): PreflightResult[] {
  const rules = copiedRules(user, source, target);
  if (
    !isOtherRelease(source, target) ||
    source.categories.size === 0 ||
    (!target.users.has(user) && isUnrestricted(rules))
  )
    return [];
  const former = target.users.has(user) ? target : source;
  const known = commandsIn(former.categories);
  // Before Redis 7.0, categories list no subcommands. They do list "host:" and "post", which only detect HTTP requests.
  const all = commandsIn(target.categories)
    .filter((command) => !['host:', 'post'].includes(command))
    .sort();
  const implied = known.some((command) => command.includes('|'))
    ? []
    : all.filter((command) => known.includes(parentOf(command)));
  const before = new Set([...known, ...implied].filter((command) => mayRun(former, user, command)));
  const changed = all
    .filter((command) => !all.some((other) => other.startsWith(`${command}|`)))
    .filter((command) => before.has(command) !== grants(rules, command, { ...target, roles: source.roles }));
  const [loses, gains] = [true, false].map((had) =>
    changed.filter((command) => before.has(command) === had),
  ) as [string[], string[]];
  const isIn = (category: string) => (command: string) => target.categories.get(category)?.has(command);
  const isRisky =
    gains.some(isIn('@dangerous')) || (gains.some(isIn('@write')) && ![...before].some(isIn('@write')));
  const texts = Object.entries({ loses, gains }).flatMap(([verb, commands]) =>
    commands.length > 0 ? `${verb} ${commands.join(', ')}` : [],
  );
  const message = `On ${brandedVersion(target.info)}, the user ${user} ${texts.join('; and ')}.`;
  return texts.length === 0 ? [] : [{ outcome: isRisky || loses.length > 0 ? 'warning' : 'note', message }];
}

function serves(master: Setup, login: Login): boolean {
  return (
    acceptsReplica(master.users, login) &&
    ['psync', 'replconf'].every((command) => mayRun(master, userOf(login), command))
  );
}

function mayRun(setup: Setup, user: string, command: string): boolean {
  return grants(setup.users.get(user) ?? [], command, setup);
}

function grants(rules: Rules, command: string, { roles, categories }: Setup): boolean {
  const ofRoles = rolesIn(rules).map((role) => roles.get(role) ?? []);
  return [rules, ...ofRoles].some((each) => allows(each, command, categories));
}
