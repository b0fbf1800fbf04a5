/** Decides for each type of a module whether a target reads it: by a probe, or else by the table of modules. */
import type { NodeClient } from '../../client/node-client.ts';
import { coreTypes } from '../../core/key-filter.ts';
import {
  addedModules,
  doubtfulModules,
  lackingModules,
  type Modules,
  namesOfModules,
  possibleOwners,
  readsType,
} from '../../protocol/modules/loaded.ts';
import { objectOfPayload } from '../../protocol/rdb/raw-object.ts';
import { VECTOR_SET } from '../../protocol/rdb/vector-sets.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { rdbVersionOf } from '../../protocol/text/releases.ts';
import { isBundledNode, versionOf } from '../../protocol/text/server-replies.ts';
import { askReadsValue } from '../../transfer/readable/module-probe.ts';
import type { Mismatch, Server } from './facts.ts';

export class ModuleTypes {
  readonly #from: Modules;
  readonly #to: Modules;
  readonly #target: Server;
  readonly #slots: readonly SlotRange[];
  readonly #connect: (server: Server) => NodeClient;
  readonly #seen = new Set(['none', ...coreTypes]);
  readonly #untested: string[] = [];

  /** `slots`: those of the target. */
  constructor(
    source: Server,
    target: Server,
    slots: readonly SlotRange[],
    connect: (server: Server) => NodeClient,
  ) {
    this.#from = modulesOf(source);
    this.#to = modulesOf(target);
    this.#target = target;
    this.#slots = slots;
    this.#connect = connect;
  }

  get mayDiffer(): boolean {
    return doubtfulModules(this.#from, this.#to).length > 0;
  }

  /** Tests the first key of each type. Throws a TribError. */
  async findUnreadable(
    source: NodeClient,
    keys: readonly { readonly key: Buffer; readonly type: string }[],
  ): Promise<Mismatch | undefined> {
    for (const { key, type } of keys) {
      if (this.#seen.has(type)) continue;
      this.#seen.add(type);
      const expected = readsType(type, this.#from, this.#to);
      const reads = expected || ((await this.#probe(source, key)) ?? expected);
      if (reads === undefined) this.#untested.push(type);
      if (reads !== false) continue;
      const modules = namesOfModules(doubtfulModules(possibleOwners(type, this.#from), this.#to));
      return { kind: 'key', key, type, modules };
    }
    return undefined;
  }

  /** Untested types or missing modules, to be reported if no key was unreadable. */
  doubts(): Mismatch[] {
    if (this.#untested.length > 0) return [{ kind: 'untested types', types: this.#untested.sort() }];
    const modules = namesOfModules(lackingModules(addedModules(this.#from), this.#to));
    return modules.length === 0 ? [] : [{ kind: 'modules', modules }];
  }

  async #probe(source: NodeClient, key: Buffer): Promise<boolean | undefined> {
    // DUMP of a large key blocks its server, so it is sent only if the target can take the probe.
    if (this.#slots.length === 0 || addedModules(this.#to).length === 0) return undefined;
    const [payload] = await source.pipeline([['DUMP', key]], { repeatable: true });
    const object = Buffer.isBuffer(payload) ? objectOfPayload(payload) : undefined;
    const probed = { slots: this.#slots, payloadVersion: rdbVersionOf(versionOf(this.#target.info)) };
    return object && askReadsValue(this.#connect(this.#target), probed, object);
  }
}

/** Of the built-in modules only vector sets have a type, and a bundled node reads it without listing it. */
function modulesOf({ info, loadedModules }: Server): Modules {
  const hasVectorSets = isBundledNode(info) || loadedModules.some(({ name }) => name === VECTOR_SET);
  return [...addedModules(loadedModules), ...(hasVectorSets ? [{ name: VECTOR_SET, version: 1 }] : [])];
}
