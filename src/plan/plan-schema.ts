/** Describes a plan file, with defaults for the fields that older versions did not write. */

import * as v from 'valibot';
import { integer } from '../core/schema.ts';
import { isSlot } from '../protocol/slots/slot-set.ts';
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
import { failoverWays } from './steps/failover.ts';
import type { Step, StepOf } from './steps/kinds.ts';
import { syncEnds } from './steps/sync-keys.ts';

/** A schema for every field, the optional ones too: parsing drops a field that has none. */
type Entries<T> = { [Field in Exclude<keyof T, 'kind'>]: v.GenericSchema<unknown, T[Field]> };

export function planSchema(): v.GenericSchema<unknown, Plan> {
  const { address, node, nodes, flag, texts } = fieldSchemas();
  const amount = v.message(v.pipe(v.number(), v.finite(), v.minValue(0)), 'is not a number of at least 0');
  const positive = v.pipe(integer(), v.toMinValue(1));
  const options = v.object({
    timeoutMs: integer(),
    pipeline: v.optional(positive, () => undefined),
    replace: flag,
    maxPauseMs: v.optional(positive, defaultMoveOptions.maxPauseMs),
    bigKeys: v.optional(v.picklist(bigKeysPolicies), defaultMoveOptions.bigKeys),
    keysPerSecond: v.optional(positive, () => undefined),
    engine: v.optional(v.picklist(engines), defaultMoveOptions.engine),
    allowEviction: v.exactOptional(flag),
    ignoreLaggingReplicas: v.exactOptional(flag),
    replicaTimeoutMs: v.exactOptional(integer()),
    maxLoadPercent: v.exactOptional(integer(1, 100)),
  } satisfies Entries<MoveOptions>);
  const common = {
    version: v.literal(PLAN_VERSION),
    seed: address,
    listed: v.exactOptional(v.array(address)),
    options,
    steps: v.array(stepSchema()),
    shards: v.exactOptional(v.array(v.object({ master: node, replicas: nodes }))),
    cacheIds: v.exactOptional(texts),
  };
  const others = planOperations.filter(
    (name) => name !== 'create' && name !== 'reshard' && name !== 'rebalance' && name !== 'add-node',
  );
  return v.variant('operation', [
    v.object({
      ...common,
      operation: v.literal('create'),
      replicas: integer(),
      antiAffinity: v.picklist(['perfect', 'replicas-together', 'replica-with-master']),
    }),
    v.object({ ...common, operation: v.literal('reshard'), slots: integer() }),
    v.object({
      ...common,
      operation: v.literal('rebalance'),
      by: v.picklist(balanceUnits),
      thresholdPercent: amount,
      shares: v.array(v.object({ node, weight: amount, before: amount, after: amount, isOff: flag })),
    }),
    v.object({ ...common, operation: v.literal('add-node'), masterChosen: flag }),
    v.object({ ...common, operation: v.picklist(others) }),
  ]);
}

function stepSchema(): v.GenericSchema<unknown, Step> {
  const { address, node, nodes, slots, flag, text, texts } = fieldSchemas();
  const files = v.array(
    v.object({ file: text, bytes: integer(), sha256: text, modifiedMs: integer(), keys: integer() }),
  );
  const steps: { [Kind in Step['kind']]: Entries<StepOf<Kind>> } = {
    'activate-masters': { masters: v.array(v.object({ node, through: node })) },
    adopt: { node, slots, members: nodes },
    'announce-slots': { owner: node, slots, nodes },
    'assign-slots': { node, slots, through: v.optional(node) },
    'cancel-migration': { id: text, nodes, slots },
    'close-on-replica': { replica: node, master: node, slots },
    'close-slots': { node, state: v.picklist(['migrating', 'importing']), otherId: text, slots },
    'copy-functions': { source: node, target: node },
    'copy-libraries': {
      source: address,
      sourceId: v.optional(text),
      isExternal: flag,
      target: node,
      libraries: texts,
    },
    'drop-claim': { node, owner: node, slots, opens: flag },
    'fail-back': { node, slot: integer(), replicas: nodes },
    failover: { replica: node, master: node, way: v.picklist(failoverWays) },
    forget: { id: text, name: text, nodes, superseded: v.optional(flag) },
    'gather-keys': { source: node, target: node, slots },
    'import-keys': {
      source: address,
      sourceId: v.optional(text),
      masters: nodes,
      copy: flag,
      keys: integer(),
      databases: v.optional(v.array(integer())),
    },
    join: { node, members: nodes },
    'load-functions': { masters: nodes, files, libraries: texts },
    meet: { nodes },
    'move-slots': { source: node, target: node, slots, formerIds: v.optional(texts) },
    'open-slots': { source: node, target: node, slots },
    reconnect: { nodes, forgotten: v.optional(flag) },
    release: { node, members: nodes },
    'replica-failover': { nodes, allow: flag },
    'replica-migration': { node, allow: flag },
    replicate: {
      node,
      master: node,
      formerMasterId: v.optional(text, ''),
      passingMasterIds: v.optional(texts),
      drainedBefore: v.optional(flag),
    },
    reset: { node },
    restart: { node, runId: text, keys: integer(), handsOver: flag, downtime: flag },
    'restore-files': { masters: nodes, files, allDatabases: v.optional(flag) },
    'roll-back': { source: node, target: node, slots, bystanderId: v.optional(text) },
    'set-config-epoch': { node, epoch: integer() },
    'set-node-timeout': { node, timeoutMs: integer() },
    'sync-keys': {
      source: v.pipe(v.array(address), v.nonEmpty('is empty')),
      fromMaster: v.optional(text),
      sourceMasters: v.array(address),
      sourceIds: v.optional(texts),
      sourceNames: v.optional(texts),
      masters: nodes,
      keys: integer(),
      match: v.optional(text),
      onlyDb0: flag,
      functions: flag,
      replaceTarget: flag,
      readsStream: flag,
      until: v.picklist(syncEnds),
      cutoverTimeoutMs: integer(1),
      stateDir: v.optional(text),
    },
    'take-over': { node, master: node },
    'take-slots': { node, slots, target: v.optional(node) },
    'wait-agreement': { nodes, roles: flag },
    'wait-joined': { nodes },
    'wait-replica-sync': { replica: node, master: node },
    'wait-serving': { nodes },
  };
  const kinds = Object.entries(steps).map(([kind, entries]) =>
    v.object({ kind: v.literal(kind), ...entries }),
  );
  // The type of the table pairs each kind with its fields; Object.entries loses that.
  return v.variant('kind', kinds, ({ received }) => `is an unknown step (${received})`) as v.GenericSchema<
    unknown,
    Step
  >;
}

function fieldSchemas() {
  const text = v.string();
  const address = v.object({ host: v.pipe(text, v.nonEmpty('is empty')), port: integer(1, 65_535) });
  const id = v.pipe(text, v.regex(/^[0-9a-f]{40}$/, 'is not a node ID'));
  const node = v.object({ id, address, busPort: integer() });
  const range = v.pipe(
    v.object({ first: integer(), last: integer() }),
    v.check(({ first, last }) => first <= last && isSlot(last), 'is not a slot range'),
  );
  const flag = v.fallback(v.boolean(), false);
  return { text, texts: v.array(text), flag, address, node, nodes: v.array(node), slots: v.array(range) };
}
