/** Finds the compaction rules of the time series that a plan carries. Scans only sources that have the module. */
import { asFailure, isTemporary } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { nodeById, type Topology } from '../cluster/model/topology.ts';
import { databasesOfStep, targetDbOfStep } from '../plan/steps/import-keys.ts';
import type { CompactionRule } from '../protocol/modules/compaction.ts';
import { moduleNamed, SERIES_TYPE } from '../protocol/modules/known.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { infoDatabases } from '../protocol/text/info.ts';
import { keysIn } from '../survey/slot-keys.ts';
import { Scope } from '../transfer/live/scope.ts';
import { onNode, rulesFrom } from '../transfer/series/read-rules.ts';
import { type Compactions, type Connect, isWritten, type Route, type Server } from './facts.ts';

const scanCount = 1000;

export function mayHaveRules({ loadedModules }: Server): boolean {
  return loadedModules.some(({ name }) => moduleNamed(name)?.dumpOmits === 'compaction rules');
}

export class RuleFinder {
  /** A server is scanned once. Rules that are created later are found when their series move. */
  readonly #scans = new Map<string, Promise<Compactions>>();

  /** The databases of the rules are those of the target. Throws a TribError. */
  async find(route: Route, topology: Topology, connect: Connect): Promise<Compactions | undefined> {
    const { source, target, step } = route;
    if (source === undefined || !isWritten(route) || !mayHaveRules(source)) return undefined;
    const imports = (nodeById(topology, source.id)?.importing.length ?? 0) > 0;
    const found = await this.#scans.getOrInsertComputed(source.name, () =>
      scan(connect(source), source, imports),
    );
    const slots = SlotSet.fromRanges(
      'slots' in step ? step.slots : (nodeById(topology, target.id)?.slots ?? []),
    );
    const own = found.rules.filter((rule) => slots.has(keySlot(rule.source)));
    return { ...found, rules: selected(own, route) };
  }
}

function selected(rules: readonly CompactionRule[], { step }: Route): readonly CompactionRule[] {
  if (step.kind === 'import-keys')
    return rules
      .filter(({ db }) => databasesOfStep(step).includes(db))
      .map((rule) => ({ ...rule, db: targetDbOfStep(step, rule.db) }));
  return step.kind === 'sync-keys' ? new Scope(step).rulesFromSource(rules) : rules;
}

async function scan(server: NodeClient, { info }: Server, imports: boolean): Promise<Compactions> {
  const rules: CompactionRule[] = [];
  let hasSeries = false;
  try {
    for (const { database: db } of infoDatabases(info)) {
      const client = server.in(db);
      let cursor = '0';
      do {
        const command = ['SCAN', cursor, 'COUNT', scanCount, 'TYPE', SERIES_TYPE];
        const reply = await client.callOrFail(command, { repeatable: true });
        const [next = '0', keys] = Array.isArray(reply) ? reply : [];
        const names = keysIn(keys).map((key) => ({ db, key: key.latin1Slice() }));
        hasSeries ||= names.length > 0;
        rules.push(...(await rulesFrom(onNode(client, imports), names)));
        cursor = String(next);
      } while (cursor !== '0');
    }
    return { rules };
  } catch (error) {
    // A cluster that is down refuses TS.INFO, but must be repairable.
    return {
      rules,
      unread: { reason: asFailure(error).message, losesRules: hasSeries && !isTemporary(error) },
    };
  }
}
