/** Refuses changes of settings and users that would lock out replicas or trib itself. Pure. */
import { acceptsReplica, type Login, type Setup, userOf } from '../../cluster/setup.ts';
import { namesOf, nodeById, type Topology } from '../../cluster/topology.ts';
import { nameOfRef } from '../../plan/plan.ts';
import { type CopyUsers, commandsFor } from '../../plan/steps/copy-users.ts';
import type { SetConfig } from '../../plan/steps/set-config.ts';
import { allows, rulesAbout } from '../../protocol/text/acl-rules.ts';
import type { Objection, Rule, SetupFacts } from './facts.ts';

export const loginsRule: Rule = {
  name: 'logins',
  holds: 'The change locks out neither replicas nor trib.',
  judge({ setups, topology, options }) {
    if (setups === undefined) return undefined;
    const { step, all } = setups;
    if (step.kind === 'copy-users') return judgeUsers(step, all, options.credentials?.username ?? 'default');
    if (step.name === 'requirepass') return judgePassword(setups);
    return ['masterauth', 'masteruser'].includes(step.name) ? judgeLogin(step, setups, topology) : undefined;
  },
};

/** masterauth does not follow on a node with a masteruser, but without masterauth that node is the default user. */
function judgePassword({ targets, password }: SetupFacts): Objection[] {
  const cutOff = targets.filter(({ login }) => login.user !== '' && login.user !== userOf(login));
  if (password === 'nopass' || cutOff.length === 0) return [];
  const message = `With a masteruser but no masterauth, ${namesOf(cutOff.map(({ node }) => node))} could no longer replicate.`;
  const remedy = "First set masterauth to the password of that user, or masteruser to ''.";
  return [{ outcome: 'refused', message, remedy }];
}

/** Any node of a shard can become its master. */
function judgeLogin(
  step: SetConfig,
  { all, targets, password }: SetupFacts,
  topology: Topology,
): Objection[] {
  const shardOf = ({ node }: Setup): string => nodeById(topology, node.id)?.masterId ?? node.id;
  const isUser = step.name === 'masteruser';
  return targets.flatMap((target): Objection[] => {
    const login = { ...target.login, ...(isUser ? { user: step.value ?? '' } : { password }) };
    const master = all.find((one) => shardOf(one) === shardOf(target) && !acceptsReplica(one.users, login));
    if (master === undefined) return [];
    const message = `${nameOfRef(master.node)} would refuse the login of a replica with this ${step.name}.`;
    const remedy = isUser
      ? 'If that user has another password, add --allow-downtime, and set masterauth right afterwards.'
      : passwordRemedy(login.user || 'default');
    return [
      isUser && step.downtime ? { outcome: 'warning', message } : { outcome: 'refused', message, remedy },
    ];
  });
}

function passwordRemedy(user: string): string {
  return user === 'default'
    ? 'To change the password of the default user, set requirepass: masterauth follows it.'
    : `First add the password to the user ${user} on one node, and copy it with trib acl sync.`;
}

function judgeUsers(step: CopyUsers, all: readonly Setup[], ownUser: string): Objection[] {
  const source = all.find(({ node }) => node.id === step.source.id);
  const from = nameOfRef(step.source);
  const logins = [...new Map(all.map(({ login }) => [JSON.stringify(login), login])).values()];
  const remedy = `Correct that user on ${from}, or choose another node with --from.`;
  return step.targets.flatMap((changes) => {
    const target = all.find(({ node }) => node.id === changes.node.id);
    if (source === undefined || target === undefined) return [];
    const copied = [...changes.add, ...changes.replace];
    const changed = [...copied, ...changes.remove];
    // trib has logged in to the source, so only the rights of its user can be wrong.
    const lost = changed.includes(ownUser)
      ? commandsFor(changes).filter((command) => !mayRun(source, ownUser, command))
      : [];
    const messages = [
      ...copied
        .filter((name) => !source.users.has(name))
        .map((name) => `${from} no longer has the user ${name}.`),
      ...lost.map(
        (command) => `trib's own user ${ownUser} would lose +${command}, which it lacks on ${from}.`,
      ),
      ...logins
        .filter((login) => changed.includes(userOf(login)) && serves(target, login) && !serves(source, login))
        .map(
          (login) =>
            `Replicas could no longer replicate from ${nameOfRef(target.node)} as the user ${userOf(login)}.`,
        ),
    ];
    return [
      ...messages.map((message): Objection => ({ outcome: 'refused', message, remedy })),
      ...changes.remove.map(
        (name): Objection => ({
          outcome: 'warning',
          message: `Deleting the user ${name} closes its connections.`,
        }),
      ),
      ...(changes.save === 'aclfile' && dropsPassword(userOf(target.login), source, target)
        ? [unsavedLogin]
        : []),
      ...changes.replace.flatMap((name) => openLogin(name, source, target)),
      ...copied.flatMap((name) => newWrites(name, source, target)),
    ];
  });
}

/** A node that has lost its users in a restart has a default user without a password. */
function openLogin(user: string, source: Setup, target: Setup): Objection[] {
  const isOpenOn = ({ users }: Setup): boolean =>
    ['on', 'nopass'].every((rule) => users.get(user)?.includes(rule));
  if (!isOpenOn(source) || isOpenOn(target)) return [];
  const message = `Anyone could log in as the user ${user}, which has no password on ${nameOfRef(source.node)}.`;
  const remedy =
    "Copy from a node that has the password. To remove it on purpose, set requirepass to '' with trib config set.";
  return [user === 'default' ? { outcome: 'refused', message, remedy } : { outcome: 'warning', message }];
}

/** ACL SAVE does not save masterauth, and no command shows what the configuration file has. */
const unsavedLogin: Objection = {
  outcome: 'warning',
  message:
    'The replication user loses a password. A node whose configuration file still has it as masterauth cannot replicate after a restart: set masterauth with --rewrite.',
};

function dropsPassword(user: string, source: Setup, target: Setup): boolean {
  const passwordsOn = ({ users }: Setup) => rulesAbout('passwords', users.get(user) ?? []);
  return passwordsOn(target).some((password) => !passwordsOn(source).includes(password));
}

/** Servers before 7.2 may word a reader as whole categories without their writes, and newer servers have more of those. */
function newWrites(user: string, source: Setup, target: Setup): Objection[] {
  const known = source.categories.get('@write') ?? new Set();
  const rules = source.users.get(user) ?? [];
  if (!rules.some((rule) => rule.startsWith('-') && known.has(rule.slice(1)))) return [];
  const gained = [...(target.categories.get('@write') ?? [])].filter(
    (command) => !known.has(command) && allows(rules, command, target.categories),
  );
  const message = `On ${nameOfRef(target.node)}, which has another version, the rules of the user ${user} also allow these writes: ${gained.sort().join(', ')}.`;
  return gained.length === 0 ? [] : [{ outcome: 'warning', message }];
}

function serves(master: Setup, login: Login): boolean {
  return (
    acceptsReplica(master.users, login) &&
    ['psync', 'replconf'].every((command) => mayRun(master, userOf(login), command))
  );
}

function mayRun({ users, categories }: Setup, user: string, command: string): boolean {
  return allows(users.get(user) ?? [], command, categories);
}
