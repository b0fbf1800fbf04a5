/** Checks that applications find their functions and ACL users where their keys go. Pure. */

import { nodeById, type Topology } from '../cluster/model/topology.ts';
import { compareUsers, losesAllChannels, refusesLogins } from '../cluster/settings/acl-users.ts';
import { advice, asAlternative, withFlag } from '../core/advice.ts';
import { listOf } from '../core/counted.ts';
import { say } from '../core/text.ts';
import { indexBeforeMoves } from '../plan/hold-followers.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { type Plan, refTo, type Step } from '../plan/plan.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { mention } from '../protocol/text/addresses.ts';
import { runIdOf } from '../protocol/text/history.ts';
import { canRewrite } from '../protocol/text/server-bugs.ts';
import { brandedVersion } from '../protocol/text/server-replies.ts';
import { type Facts, type Flow, hasSource, type Server, type WithSource } from './facts.ts';
import { differencesOf, lockedOutUsers } from './joining-nodes.ts';
import { forEach, migrateOr, type Rule, refused, refusedUnless, unchecked, warning } from './rule.ts';

/** Replicas get their functions from their master, and a restore loads those of its files. */
function flowsWithoutFunctions({ flows }: Facts): WithSource<Flow>[] {
  return flows
    .filter(hasSource)
    .filter(({ step }) => step.kind === 'move-slots' || step.kind === 'import-keys');
}

/** The plan with steps that copy missing libraries before the first key moves. */
export function withLibraries(facts: Facts): Plan {
  const { plan, topology } = facts;
  const planned = new Set<string>();
  const copies = flowsWithoutFunctions(facts).flatMap(({ source, target, way }): Step[] => {
    const [wanted, present, node] = [source.libraries, target.libraries, nodeById(topology, target.id)];
    if (typeof wanted === 'string' || typeof present === 'string' || node === undefined) return [];
    const libraries = [...wanted.keys()].filter(
      (name) => !present.has(name) && !planned.has(target.id + name),
    );
    for (const name of libraries) planned.add(target.id + name);
    if (libraries.length === 0) return [];
    const isExternal = way === 'import';
    const sourceId = source.id || runIdOf(source.info);
    return [
      {
        kind: 'copy-libraries',
        source: source.address,
        sourceId,
        isExternal,
        target: refTo(node),
        libraries,
      },
    ];
  });
  if (copies.length === 0) return plan;
  return { ...plan, steps: plan.steps.toSpliced(indexBeforeMoves(plan.steps), 0, ...copies) };
}

export const functionsRule: Rule = {
  name: 'functions',
  holds: 'The targets have the function libraries of the sources, or the plan copies them.',
  judge: (facts) => forEach(flowsWithoutFunctions(facts), (flow) => judgeFunctions(flow, facts)),
};

/** The libraries of the target that the flow replaces: Redis begins an atomic migration with FUNCTION RESTORE REPLACE. */
export function overwrittenLibraries(flow: Flow, dialect: Facts['dialect']): string[] {
  return dialect === 'redis' && flow.way === 'atomic' ? differingLibraries(flow) : [];
}

function differingLibraries({ source, target }: Flow): string[] {
  const [wanted, present] = [source?.libraries, target.libraries];
  if (typeof wanted !== 'object' || typeof present !== 'object') return [];
  return [...wanted].flatMap(([name, code]) => ((present.get(name) ?? code) === code ? [] : name));
}

function judgeFunctions(flow: WithSource<Flow>, { dialect, options }: Facts): PreflightResult[] {
  const { source, target } = flow;
  const [wanted, present] = [source.libraries, target.libraries];
  if (wanted === 'unknown') return [unread('function libraries', source, 'FUNCTION LIST')];
  if (wanted === 'unsupported' || wanted.size === 0) return [];
  if (present === 'unknown') return [unread('function libraries', target, 'FUNCTION LIST')];
  if (present === 'unsupported')
    return [...wanted.keys()].map((name) =>
      warning(say`${mention(target.name)} is too old for the function library ${name}.`),
    );
  const overwritten = overwrittenLibraries(flow, dialect);
  return differingLibraries(flow).map((name) => {
    const message = say`The function library ${name} differs between ${mention(source.name)} and ${mention(target.name)}.`;
    return overwritten.includes(name)
      ? refusedUnless(
          options.allowDataLoss,
          say`${message} An atomic migration overwrites that of ${mention(target.name)}.`,
          migrateOr('--allow-data-loss'),
        )
      : warning(message, 'Load the right one with FUNCTION LOAD REPLACE.');
  });
}

export const usersRule: Rule = {
  name: 'users',
  reason: 'service-at-risk',
  holds: 'The targets have the ACL users of the sources.',
  // One master speaks for the source of a sync, or each pair of masters would get a warning.
  judge: (facts) =>
    forEach(
      facts.flows
        .filter(hasSource)
        .filter(({ way, source }) => way !== 'sync' || source === facts.flows[0]?.source),
      (flow) => judgeUsers(flow, facts),
    ),
};

/** A rolling restart is about to promote a node. The master, which restarts next, may be the last to have a user. */
export function isHandOver({ operation, steps }: Plan): boolean {
  return operation === 'restart' && steps[0]?.kind === 'failover';
}

/** For a member that gets its first slots. `fix` is exempt, since it may have to end an outage. */
export function lockedOutByMove({ step, source, target }: Flow, plan: Plan, topology: Topology): string[] {
  const isFirst = step.kind === 'move-slots' && nodeById(topology, target.id)?.slotCount === 0;
  if (!isFirst || operationTraits[plan.operation].isUrgent || !source?.users || !target.users) return [];
  return lockedOutUsers(source.users, target.users);
}

function refuseLockout({ source, target }: WithSource<Flow>, users: string[]): PreflightResult {
  const rewrite = canRewrite(source.info) ? ['--rewrite'] : [];
  const sync = advice`trib acl sync ${source.name} --from ${source.name} ${rewrite}`;
  // `acl sync` copies no masterauth. The replicas of the target need that, and so does the target after a
  // failover.
  const cure =
    source.hasPassword && !target.hasPassword
      ? say`First set the password, which replication needs too: ${advice`trib config set ${source.name} requirepass ${rewrite}`}\nThen copy the users: ${sync}`
      : say`Copy the users first: ${sync}`;
  const lockOut = withFlag('Or, to lock these clients out, add --allow-downtime.', '--allow-downtime');
  return refused(
    say`${mention(target.name)} would refuse the login of the ${listOf('ACL user', users)}, with which clients are logged in.`,
    [cure, asAlternative(lockOut)],
  );
}

function judgeUsers(
  flow: WithSource<Flow>,
  { plan, topology, joiningNodes, usersInUse, options }: Facts,
): PreflightResult[] {
  const { source, target } = flow;
  const [newSource, joiningNode] = [source, target].map(({ id }) =>
    joiningNodes?.find(({ setup }) => setup.node.id === id),
  );
  // The users of a node that has yet to join are no model for the members.
  if (newSource !== undefined) return [];
  if (source.users === undefined) return [unread('ACL users', source, 'ACL LIST')];
  if (target.users === undefined) return [unread('ACL users', target, 'ACL LIST')];
  const isSameVersion = brandedVersion(source.info) === brandedVersion(target.info);
  // The rule "setup" has those that a new node can get.
  const covered = joiningNode === undefined ? [] : differencesOf(joiningNode).users;
  const wanted = new Map([...source.users].filter(([name]) => !covered.includes(name)));
  const { missing, different } = compareUsers(wanted, target.users, isSameVersion);
  const usersThat = (test: typeof refusesLogins): string[] =>
    [...wanted].flatMap(([name, rules]) =>
      rules.includes('on') && test(rules, target.users?.get(name)) ? name : [],
    );
  const lockedOut = isHandOver(plan) ? usersThat(refusesLogins) : lockedOutByMove(flow, plan, topology);
  const inUse = lockedOut.filter((name) => !covered.includes(name) && usersInUse?.includes(name));
  if (inUse.length > 0 && !options.allowDowntime) return [refuseLockout(flow, inUse)];
  const muted =
    source.id === '' ? [] : usersThat(losesAllChannels).filter((name) => !different.includes(name));
  const messages = [
    ...(missing.length > 0
      ? [say`${mention(target.name)} lacks the ${listOf('ACL user', missing)} of ${mention(source.name)}.`]
      : []),
    ...(muted.length > 0
      ? [
          say`On ${mention(target.name)}, the ${listOf('ACL user', muted)} may use no pub/sub channel; on ${mention(source.name)}, all (&*).`,
        ]
      : []),
    // Another system is expected to have other passwords.
    ...(different.length > 0 && source.id !== ''
      ? [
          say`${mention(source.name)} and ${mention(target.name)} have different rules for the ${listOf('ACL user', different)}.`,
        ]
      : []),
  ];
  const leaves = plan.steps.some((step) => step.kind === 'forget' && step.id === source.id);
  const from = leaves ? 'NODE' : source.name;
  const remedy =
    source.id === '' || joiningNode !== undefined
      ? say`Applications may be refused on ${mention(target.name)} until you run ACL SETUSER there.`
      : say`Applications may be refused on ${mention(target.name)}. If the users of ${leaves ? from : mention(from)} are the right ones, copy them to all members of the cluster: ${advice`trib acl sync HOST:PORT --from ${from}`}`;
  return messages.map((message) => warning(message, remedy));
}

function unread(what: string, { name }: Server, command: string): PreflightResult {
  return unchecked(say`The ${what} of ${mention(name)} are unknown, because it refuses ${command}.`, {
    node: name,
    command,
    subject: what,
  });
}
