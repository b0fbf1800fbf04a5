/** Lists the commands without which a plan would stop halfway, and refuses it if a node denies one. Pure. */
import { nodeById, type Topology } from '../../cluster/topology.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { kindOf } from '../../plan/steps/kinds.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { replicatesSetSlot, versionOf } from '../../protocol/text/server-replies.ts';
import type { Denial, Flow, Objection, Rule } from './facts.ts';

/** Commands that one server must allow, named as in ACL rules. */
export interface Need {
  readonly node: { readonly id: string; readonly address: Address };
  readonly commands: readonly string[];
  /** Keys for which it must allow them. */
  readonly keys?: readonly Buffer[];
}

const setSlot = 'cluster|setslot';
const countKeys = 'cluster|countkeysinslot';

export function needsOf({ steps }: Plan, flows: readonly Flow[], topology: Topology): Need[] {
  return [...steps.flatMap((step) => needsOfStep(step, topology)), ...flows.flatMap(needsOfFlow)];
}

function needsOfStep(step: Step, topology: Topology): Need[] {
  const on = (nodes: readonly Need['node'][], ...commands: string[]): Need[] =>
    nodes.map((node) => ({ node, commands }));
  const nodes = kindOf(step).needs(step, topology);
  switch (step.kind) {
    case 'assign-slots':
      return on(nodes, 'cluster|addslots');
    case 'activate-masters':
      return [
        ...on(nodes, 'cluster|replicate'),
        ...on(
          step.masters.map(({ node }) => node),
          'cluster|failover',
        ),
      ];
    case 'set-config-epoch':
      return on(nodes, 'cluster|set-config-epoch');
    case 'meet':
    case 'join':
    case 'reconnect':
      return on(nodes, 'cluster|meet');
    case 'replicate':
      return on([step.node], 'cluster|replicate');
    case 'take-over':
      return on([step.node], 'cluster|replicate', 'cluster|failover');
    case 'failover':
      return on(nodes, 'cluster|failover');
    case 'fail-back':
      return on(
        [step.node, ...step.replicas].flatMap(({ id }) => nodeById(topology, id) ?? []),
        'cluster|failover',
      );
    case 'forget':
      return on(step.nodes, 'cluster|forget');
    case 'release':
    case 'reset':
      return on([step.node], 'cluster|reset');
    case 'replica-failover':
      return on(step.nodes, 'config|set');
    case 'replica-migration':
      return on([step.node], 'config|set');
    case 'cancel-migration':
      return on(nodes, 'cluster|migration');
    case 'copy-libraries':
    case 'load-functions':
      return on(nodes, 'function|load');
    case 'adopt':
      return on(
        [step.node],
        setSlot,
        'cluster|failover',
        'cluster|meet',
        'cluster|addslots',
        'cluster|delslots',
        'cluster|bumpepoch',
      );
    case 'take-slots':
      return [
        ...on(nodes, setSlot),
        ...on([step.node], 'cluster|addslots', 'cluster|delslots', 'cluster|bumpepoch'),
      ];
    case 'drop-claim':
      return [...on(nodes, setSlot), ...on([step.node], 'cluster|delslots')];
    case 'roll-back':
      return on([step.target], 'cluster|delslots');
    case 'open-slots':
    case 'close-slots':
    case 'close-on-replica':
      return on(nodes, setSlot);
    default:
      return [];
  }
}

function needsOfFlow({ step, way, source, target, keys, sample }: Flow): Need[] {
  const on = (node: Need['node'] | undefined, ...commands: string[]): Need[] =>
    node === undefined ? [] : [{ node, commands, keys: sample }];
  switch (way) {
    case 'migrate':
      return [
        ...on(source, setSlot, countKeys, 'cluster|getkeysinslot', ...(keys > 0 ? ['migrate'] : [])),
        ...on(target, setSlot, ...(keys > 0 ? ['select', 'restore-asking'] : [])),
        ...(step.kind === 'move-slots' && !replicatesSetSlot(target.info) ? on(target, 'multi', 'exec') : []),
      ];
    case 'atomic':
      return versionOf(target.info).brand === 'redis' && !replicatesSetSlot(target.info)
        ? [...on(source, countKeys, 'cluster|migration'), ...on(target, 'cluster|migration')]
        : on(source, countKeys, 'cluster|migrateslots', 'cluster|getslotmigrations');
    case 'import':
      return [...on(source, 'scan', 'migrate'), ...on(target, 'select', 'restore')];
    case 'sync': {
      const locks = step.kind === 'sync-keys' && step.until === 'cutover';
      return [
        ...on(
          source,
          'scan',
          'exists',
          'dump',
          versionOf(source?.info ?? target.info).major < 7 ? 'pttl' : 'pexpiretime',
          ...(locks ? ['config|get', 'config|set', 'client|pause', 'client|unpause'] : []),
        ),
        ...on(target, 'scan', 'exists', 'restore', 'unlink'),
      ];
    }
    case 'restore':
      return on(target, 'restore');
    default:
      return [];
  }
}

export const rightsRule: Rule = {
  name: 'rights',
  holds: 'The user may run the commands of the plan.',
  code: 'auth',
  judge: ({ denials }) =>
    denials.map(({ node, why }) => {
      const alike = denials.filter((other) => other.node === node && other.why === why);
      return objectionTo(
        node,
        why,
        alike.map(({ command }) => command),
      );
    }),
};

function objectionTo(node: string, why: Denial['why'], commands: readonly string[]): Objection {
  const names = commands.map((command) => command.toUpperCase().replace('|', ' ')).join(', ');
  switch (why) {
    case 'command':
      return {
        outcome: 'refused',
        message: `The user may not run ${names} on ${node} (NOPERM).`,
        remedy: `Add to its ACL rules: ${commands.map((command) => `+${command}`).join(' ')}`,
      };
    case 'key':
      return {
        outcome: 'refused',
        message: `The user may not run ${names} on ${node} for all keys of the plan (NOPERM).`,
        remedy: 'Add to its ACL rules: ~*',
      };
    case 'pattern':
      return {
        outcome: 'warning',
        message: `The user may run ${names} on ${node} only for some keys; any other key stops the operation.`,
      };
    case 'disabled':
      return {
        outcome: 'refused',
        message: `${node} has disabled or renamed ${names}, which the plan needs.`,
        remedy: 'Remove that rename-command from its configuration.',
      };
    case 'no reply':
      return {
        outcome: 'unknown',
        message: `It is unknown whether ${node} allows ${names}: it did not reply.`,
      };
  }
}
