/** Writes plans as JSON, and reads them with every field checked. */
import { TribError } from '../core/errors.ts';
import { kindNamed } from '../steps/kinds.ts';
import { Fields } from './fields.ts';
import {
  balanceUnits,
  bigKeysPolicies,
  defaultMoveOptions,
  engines,
  type MoveOptions,
  PLAN_VERSION,
  type Plan,
  type PlannedShare,
  planOperations,
  type Step,
} from './plan.ts';
import { shardIn } from './shards.ts';

const FORMAT = 'trib-plan';

export function serialisePlan(plan: Plan): string {
  return `${JSON.stringify({ format: FORMAT, ...plan }, undefined, 2)}\n`;
}

/** Parses a plan file. Throws a TribError ("usage") that names the invalid field. */
export function parsePlan(text: string): Plan {
  const fields = Fields.ofFile(text, { format: FORMAT, version: PLAN_VERSION }, notAPlan);
  const common = {
    version: PLAN_VERSION,
    seed: fields.address('seed'),
    options: moveOptionsOf(fields.object('options')),
    steps: fields.objects('steps').map(stepOf),
    // Plans of older versions have no shards.
    ...(fields.has('shards') ? { shards: fields.objects('shards').map(shardIn) } : {}),
    ...(fields.has('cacheIds') && { cacheIds: fields.texts('cacheIds') }),
  } as const;
  const operation = fields.oneOf('operation', planOperations);
  switch (operation) {
    case 'create':
      return {
        ...common,
        operation,
        replicas: fields.whole('replicas'),
        antiAffinity: fields.oneOf('antiAffinity', ['perfect', 'replicas-together', 'replica-with-master']),
      };
    case 'reshard':
      return { ...common, operation, slots: fields.whole('slots') };
    case 'rebalance':
      return {
        ...common,
        operation,
        by: fields.oneOf('by', balanceUnits),
        thresholdPercent: fields.number('thresholdPercent'),
        shares: fields.objects('shares').map(shareOf),
      };
    case 'add-node':
      return { ...common, operation, masterChosen: fields.flag('masterChosen') };
    default:
      return { ...common, operation };
  }
}

function notAPlan(why: string): TribError {
  return new TribError('usage', `The file is not a trib plan: ${why}.`, {
    hint: 'To write a plan, use --plan FILE.',
  });
}

function stepOf(fields: Fields): Step {
  const name = fields.text('kind');
  const kind = kindNamed(name);
  if (kind === undefined) throw notAPlan(`its step "${name}" is unknown`);
  return kind.parse(fields);
}

function shareOf(fields: Fields): PlannedShare {
  return {
    node: fields.node('node'),
    weight: fields.number('weight'),
    before: fields.number('before'),
    after: fields.number('after'),
    isOff: fields.flag('isOff'),
  };
}

function moveOptionsOf(fields: Fields): MoveOptions {
  return {
    timeoutMs: fields.whole('timeoutMs'),
    pipeline: fields.has('pipeline') ? Math.max(1, fields.whole('pipeline')) : undefined,
    replace: fields.flag('replace'),
    // Plans of older versions lack the following fields.
    maxPauseMs: fields.has('maxPauseMs')
      ? Math.max(1, fields.whole('maxPauseMs'))
      : defaultMoveOptions.maxPauseMs,
    bigKeys: fields.has('bigKeys') ? fields.oneOf('bigKeys', bigKeysPolicies) : defaultMoveOptions.bigKeys,
    keysPerSecond: fields.has('keysPerSecond') ? Math.max(1, fields.whole('keysPerSecond')) : undefined,
    engine: fields.has('engine') ? fields.oneOf('engine', engines) : defaultMoveOptions.engine,
    ...(fields.flag('allowEviction') && { allowEviction: true }),
    ...(fields.flag('ignoreLaggingReplicas') && { ignoreLaggingReplicas: true }),
    ...(fields.has('replicaTimeoutMs') && { replicaTimeoutMs: fields.whole('replicaTimeoutMs') }),
  };
}
