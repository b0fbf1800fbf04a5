/** Checks that a node which joins has the users and settings that applications rely on, and plans copying them. Pure. */

import { refusesLogins, type Users } from '../cluster/settings/acl-users.ts';
import { differingNames, isOpen, settingOf, uncopiedLines } from '../cluster/settings/setup.ts';
import { diffSettings } from '../cluster/settings/setup-diff.ts';
import { asAlternative, type Remedy, withFlag } from '../core/advice.ts';
import { listOf } from '../core/counted.ts';
import { say } from '../core/text.ts';
import type { Plan } from '../plan/plan.ts';
import type { PreflightResult } from '../plan/reports.ts';
import type { CopySetup } from '../plan/steps/copy-setup.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { shownValue } from '../plan/steps/set-config.ts';
import { mention } from '../protocol/text/addresses.ts';
import { isSecretSetting } from '../protocol/text/directives.ts';
import type { Facts, JoiningNodeFacts } from './facts.ts';
import { changedRights, unsupportedRoles } from './logins.ts';
import { forEach, note, type Rule, refused, unknown, warning, withReason } from './rule.ts';

/** The settings for persistence, memory, replication and failovers, and those that applications rely on. */
const copiedSettings = [
  /^(?:save|appendonly|appendfsync|auto-aof-rewrite-.*|stop-writes-on-bgsave-error)$/,
  /^maxmemory(?:-policy|-samples|-clients)?$/,
  /^(?:master(?:user|auth)|min-replicas-.*|replica-serve-stale-data|client-output-buffer-limit)$/,
  /^repl-(?:backlog-size|backlog-ttl|timeout|ping-replica-period)$/,
  /^cluster-(?:node-timeout|require-full-coverage|allow-reads-when-down|migration-barrier|replica-validity-factor)$/,
  /^notify-keyspace-events$/,
];

const copiedParts = ['roles', 'users', 'settings'] as const;

const remedyFor = ({ isMember }: JoiningNodeFacts): Remedy =>
  withFlag(`To copy them${isMember ? '' : ' before it joins'}, add --copy-setup.`, '--copy-setup');

/** The users of `model` that are missing in `own`, have no password there, or would refuse all clients. */
function usersToCopy(model: Users, own: Users): string[] {
  const isFresh = (name: string) => isOpen({ users: own }, name) && !isOpen({ users: model }, name);
  // Keep a default user that is off on the new node: the operator has disabled it on purpose.
  const isOutdated = (name: string) =>
    refusesLogins(model.get(name), own.get(name)) && !(name === 'default' && own.get(name)?.includes('off'));
  return [...model.keys()].filter((name) => !own.has(name) || isFresh(name) || isOutdated(name));
}

/**
 * The users whose clients can log in to `model`, but not to a new master. A user without a password
 * accepts any, except that AUTH without a user name is an error then.
 */
export function lockedOutUsers(model: Users, own: Users): string[] {
  return usersToCopy(model, own).filter(
    (name) => model.get(name)?.includes('on') && (name === 'default' || !isOpen({ users: own }, name)),
  );
}

export function differencesOf({ model, setup }: JoiningNodeFacts): CopySetup {
  const users = setup.denied.includes('users') ? [] : usersToCopy(model.users, setup.users);
  const roles = setup.denied.includes('users') ? [] : differingNames('roles', model, setup);
  const isCopied = (name: string) =>
    copiedSettings.some((pattern) => pattern.test(name)) ||
    (name === 'requirepass' && users.includes('default'));
  const settings = diffSettings([model, setup]).flatMap(({ name }) => (isCopied(name) ? name : []));
  return {
    kind: 'copy-setup',
    source: model.node,
    target: setup.node,
    users,
    ...(roles.length > 0 && { roles }),
    settings,
    hadUsers: setup.users.size + setup.roles.size > 1,
  };
}

/** The steps that the plan lacks. */
export function setupSteps({ joiningNodes = [], plan }: Facts): CopySetup[] {
  return joiningNodes.flatMap((joiningNode) => {
    const step = differencesOf(joiningNode);
    const isNeeded = copiedParts.some((part) => step[part]?.length) || joiningNode.isUnsaved;
    return isNeeded && !setupFor(step.target.id, plan) ? step : [];
  });
}

export function setupFor(id: string, { steps }: Plan): CopySetup | undefined {
  return stepsOf(steps, 'copy-setup').find(({ target }) => target.id === id);
}

export const setupRule: Rule = {
  name: 'setup',
  reason: 'service-at-risk',
  holds: 'The new nodes have the users and settings of the cluster, or the plan copies them.',
  judge: (facts) =>
    forEach(facts.joiningNodes ?? [], (joiningNode) => {
      const step = setupFor(joiningNode.setup.node.id, facts.plan);
      if (step === undefined)
        return [
          ...(openDoor(joiningNode) ?? lackingUsers(joiningNode, facts)),
          ...otherRoles(joiningNode),
          ...otherSettings(joiningNode),
          ...unread(joiningNode, facts),
        ];
      return [
        ...unsupportedRoles(step.roles ?? [], joiningNode.model, joiningNode.setup),
        ...step.users.flatMap((user) => changedRights(user, joiningNode.model, joiningNode.setup)),
        ...unplanned(joiningNode, step),
        ...uncopied(joiningNode, step),
        ...uncopiedLines(joiningNode.model).map((message) => warning(message)),
        ...unread(joiningNode, facts),
      ];
    }),
};

/**
 * Refuses a new node that lacks a password of the cluster. Anybody who reaches it could read the keys that it gets, or
 * make it a replica to get them.
 */
function openDoor(joiningNode: JoiningNodeFacts): PreflightResult[] | undefined {
  const { model, setup } = joiningNode;
  const open = differencesOf(joiningNode).users.filter((name) => isOpen(setup, name) && !isOpen(model, name));
  if (open.length === 0) return undefined;
  const message = say`${mention(setup.node)} lacks the password of the ${listOf('ACL user', open)} of ${mention(model.node)}, so anybody could read the keys there.`;
  return [withReason(refused(message, [remedyFor(joiningNode)]), 'data-at-risk')];
}

function lackingUsers(joiningNode: JoiningNodeFacts, facts: Facts): PreflightResult[] {
  const { plan, flows, options, usersInUse = [] } = facts;
  const { source, target, users } = differencesOf(joiningNode);
  const lacking = users.filter(
    (name) => name === 'default' || joiningNode.model.users.get(name)?.includes('on'),
  );
  if (lacking.length === 0) return [];
  const what = lacking.every((name) => joiningNode.setup.users.has(name)) ? 'the login of the' : 'the';
  const message = say`${mention(target)} lacks ${what} ${listOf('ACL user', lacking)} of ${mention(source)}.`;
  const remedy = remedyFor(joiningNode);
  const willServe = flows.some(({ way, target: { id } }) => id === target.id && way !== 'replicate');
  // If no application is connected now, assume that any user of the replaced master is needed.
  const isUnknown = usersInUse.length === 0 && plan.operation === 'replace-node';
  const inUse = lockedOutUsers(joiningNode.model.users, joiningNode.setup.users).filter((name) =>
    isUnknown ? name !== 'default' : usersInUse.includes(name),
  );
  if (!willServe || inUse.length === 0 || options.allowDowntime) return [warning(message, remedy)];
  return [
    refused(
      isUnknown
        ? say`${message} trib sees no application, so it cannot tell which users their clients need.`
        : say`${message} It would refuse the clients that are logged in as ${inUse.join(', ')}.`,
      [
        remedy,
        asAlternative(withFlag('To lock these clients out, add --allow-downtime.', '--allow-downtime')),
      ],
    ),
  ];
}

function otherRoles(joiningNode: JoiningNodeFacts): PreflightResult[] {
  const { source, target, roles } = differencesOf(joiningNode);
  if (roles === undefined) return [];
  return [
    warning(
      say`${mention(target)} differs from ${mention(source)} in the ${listOf('ACL role', roles)}.`,
      remedyFor(joiningNode),
    ),
  ];
}

function otherSettings(joiningNode: JoiningNodeFacts): PreflightResult[] {
  const { model, setup } = joiningNode;
  const texts = differencesOf(joiningNode).settings.map((name) =>
    isSecretSetting(name)
      ? name
      : `${name} ${shownValue(settingOf(setup, name))} instead of ${shownValue(settingOf(model, name))}`,
  );
  const message = say`${mention(setup.node)} has other settings than ${mention(model.node)}: ${texts.join('; ')}.`;
  return texts.length === 0 ? [] : [warning(message, remedyFor(joiningNode))];
}

/** What has changed since the step was planned, or could not be read then. */
function unplanned(joiningNode: JoiningNodeFacts, step: CopySetup): PreflightResult[] {
  const now = differencesOf(joiningNode);
  const names = copiedParts.flatMap((part) =>
    (now[part] ?? []).filter((name) => !step[part]?.includes(name)),
  );
  const message = say`${mention(step.target)} differs from ${mention(step.source)} in users or settings that the plan does not copy: ${names.join(', ')}.`;
  return names.length === 0 ? [] : [refused(message, 'Make a new plan.')];
}

function uncopied({ model, setup }: JoiningNodeFacts, { settings }: CopySetup): PreflightResult[] {
  const names = diffSettings([model, setup]).flatMap(({ name }) => (settings.includes(name) ? [] : name));
  const message = say`${mention(setup.node)} also differs from ${mention(model.node)} in the ${listOf('setting', names)}, which trib does not copy.`;
  return names.length === 0 ? [] : [note(message)];
}

function unread({ model, setup }: JoiningNodeFacts, { options }: Facts): PreflightResult[] {
  return (options.copySetup === true ? [model, setup] : []).flatMap(({ node, denied }) =>
    denied
      .filter((part) => part !== 'categories')
      .map((part) =>
        unknown(part, say`${mention(node)} does not let trib read its ${part}, so none are copied.`),
      ),
  );
}
