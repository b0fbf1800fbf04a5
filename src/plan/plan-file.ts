/** Writes plans as JSON, and reads them with every field checked. */
import * as v from 'valibot';
import { TribError } from '../core/errors.ts';
import { integer, parseFile } from '../core/schema.ts';
import { type Entries, type Fields, fieldSchemas } from './field-schemas.ts';
import {
  balanceUnits,
  bigKeysPolicies,
  defaultMoveOptions,
  engines,
  type MoveOptions,
  PLAN_VERSION,
  type Plan,
  planOperations,
} from './plan.ts';
import { type Step, stepKinds } from './steps/kinds.ts';

const FORMAT = 'trib-plan';

/** The plan as files and --json have it. */
export function planData(plan: Plan): object {
  return { format: FORMAT, ...plan };
}

/** Returns a plan as the text of a plan file, which `parsePlan` and `trib apply` read. */
export function serialisePlan(plan: Plan): string {
  return `${JSON.stringify(planData(plan), undefined, 2)}\n`;
}

/** Parses a plan file. Throws a TribError ("usage") that names the invalid field. */
export function parsePlan(text: string): Plan {
  return parseFile(text, { format: FORMAT, version: PLAN_VERSION }, planSchema(), notAPlan);
}

/** True if the first part of a file names the format of plans. */
export function beginsAsPlan(text: string): boolean {
  return /^\s*\{/.test(text) && /"format"\s*:\s*"([^"]*)"/.exec(text)?.[1] === FORMAT;
}

function notAPlan(why: string): TribError {
  return new TribError('usage', `The file is not a trib plan: ${why}.`, {
    hint: 'To write a plan, use --plan FILE.',
  });
}

/** With defaults for the options that older versions did not write. Each kind describes its steps. */
function planSchema(): v.GenericSchema<unknown, Plan> {
  const fields = fieldSchemas();
  const { address, node, nodes, flag, texts } = fields;
  const amount = v.message(v.pipe(v.number(), v.finite(), v.minValue(0)), 'is not a number of at least 0');
  const positive = integer(1);
  const options = v.object({
    timeoutMs: integer(),
    pipeline: v.optional(positive, () => undefined),
    replace: v.optional(flag, false),
    maxPauseMs: v.optional(positive, defaultMoveOptions.maxPauseMs),
    bigKeys: v.optional(v.picklist(bigKeysPolicies), defaultMoveOptions.bigKeys),
    keysPerSecond: v.optional(positive, () => undefined),
    engine: v.optional(v.picklist(engines), defaultMoveOptions.engine),
    isTimeoutFixed: v.exactOptional(flag),
    isPauseFixed: v.exactOptional(flag),
    durable: v.exactOptional(flag),
    noSave: v.exactOptional(flag),
    noPromote: v.exactOptional(flag),
    allowEviction: v.exactOptional(flag),
    failOnDoubt: v.exactOptional(flag),
    ignoreLaggingReplicas: v.exactOptional(flag),
    replicaTimeoutMs: v.exactOptional(integer()),
    redirectTimeMs: v.exactOptional(integer()),
    maxLoadPercent: v.exactOptional(integer(1, 100)),
  } satisfies Entries<MoveOptions>);
  const common = {
    version: v.literal(PLAN_VERSION),
    seed: address,
    listed: v.exactOptional(v.array(address)),
    profile: v.exactOptional(v.string()),
    sourceProfile: v.exactOptional(v.string()),
    standalone: v.exactOptional(v.literal(true)),
    options,
    steps: v.array(stepSchema(fields)),
    shards: v.exactOptional(v.array(v.object({ master: node, replicas: nodes }))),
    cacheIds: v.exactOptional(texts),
    newNodes: v.exactOptional(
      v.array(v.object({ node, runId: v.string(), modelId: v.string(), copiesSetup: flag })),
    ),
    formerHolders: v.exactOptional(v.record(v.string(), v.string())),
    followerIds: v.exactOptional(texts),
    earlierMoves: v.exactOptional(v.array(v.object({ sourceId: v.string(), slots: fields.slots }))),
  };
  const others = planOperations.filter(
    (name) =>
      name !== 'create' &&
      name !== 'reshard' &&
      name !== 'rebalance' &&
      name !== 'add-node' &&
      name !== 'scale',
  );
  return v.variant('operation', [
    v.object({
      ...common,
      operation: v.literal('create'),
      replicas: integer(),
      antiAffinity: v.picklist(['perfect', 'replicas-together', 'replica-with-master']),
    }),
    v.object({
      ...common,
      operation: v.literal('reshard'),
      slots: integer(),
      from: v.exactOptional(v.union([v.literal('all'), nodes])),
      ranges: v.exactOptional(fields.slots),
    }),
    v.object({
      ...common,
      operation: v.literal('rebalance'),
      by: v.picklist(balanceUnits),
      thresholdPercent: amount,
      shares: v.array(v.object({ node, weight: amount, before: amount, after: amount, isOff: flag })),
    }),
    v.object({ ...common, operation: v.literal('add-node'), masterChosen: flag }),
    v.object({
      ...common,
      operation: v.literal('scale'),
      added: nodes,
      removed: texts,
      removedAs: v.exactOptional(v.record(v.string(), v.string())),
      successorIds: v.exactOptional(texts),
      replicas: integer(),
    }),
    v.object({ ...common, operation: v.picklist(others) }),
  ]);
}

function stepSchema(fields: Fields): v.GenericSchema<unknown, Step> {
  const kinds = Object.entries(stepKinds).map(([kind, { schema }]) =>
    v.object({ kind: v.literal(kind), ...schema(fields) }),
  );
  // The table pairs each kind with its fields; Object.entries loses that.
  return v.variant('kind', kinds, ({ received }) => `is an unknown step (${received})`) as v.GenericSchema<
    unknown,
    Step
  >;
}
