/** Prints --json: collects the events into one document. docs/output.md lists its fields. */

import { describeImpact } from '../../cluster/impact.ts';
import type { Account, Preflight } from '../../plan/reports.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { Finished, TribEvent } from '../../runtime/events.ts';
import type { Session } from '../session.ts';
import { clusterData } from './data.ts';
import { groupData } from './group/data.ts';
import type { Output } from './output.ts';
import type { View } from './view.ts';

export class JsonView implements View {
  readonly reports: { preflight?: Preflight; account?: Account } = {};
  readonly #session: Session;
  readonly #document: Record<string, unknown> = {};
  readonly #replies: unknown[] = [];
  readonly #notes: unknown[] = [];
  readonly #differing: unknown[] = [];
  readonly #restarted: unknown[] = [];
  #movesSlots = false;
  readonly #output: Output;
  readonly #files: unknown[] = [];

  constructor(session: Session, output: Output) {
    this.#output = output;
    this.#session = session;
  }

  show(event: TribEvent): void {
    switch (event.type) {
      case 'surveyed':
        Object.assign(this.#document, clusterData(event.topology));
        break;
      case 'checked':
        this.#document['impact'] = describeImpact(event.topology, event.findings);
        Object.assign(this.#document, clusterData(event.topology));
        this.#document['findings'] = event.findings;
        break;
      case 'group-surveyed':
        Object.assign(this.#document, groupData(event.group));
        break;
      case 'group-checked':
        Object.assign(this.#document, groupData(event.group));
        this.#document['findings'] = event.findings;
        break;
      case 'planned':
        this.#document['plan'] = event.plan;
        this.#movesSlots = event.plan.steps.some(({ kind }) => kind === 'move-slots');
        break;
      case 'preflight':
        this.reports.preflight = { results: event.results, memory: event.memory };
        break;
      case 'accounted':
        this.reports.account = addAccounts(this.reports.account, event);
        break;
      case 'plan-saved':
        this.#document['planFile'] = event.file;
        break;
      case 'compared':
        this.#document['differences'] = event.differences;
        this.#document['notes'] = event.notes;
        break;
      case 'interrupted':
        this.#document['left'] = event.left;
        this.#document['goOn'] = event.goOn;
        break;
      case 'backup-made':
        this.#document['dir'] = event.dir;
        this.#document['backup'] = event.manifest;
        break;
      case 'file-verified': {
        const { type: _, ...file } = event;
        this.#files.push(file);
        break;
      }
      case 'source-counted':
        this.#document['source'] = {
          ...event.source,
          keys: event.keys,
          databases: event.databases,
          others: event.others,
        };
        break;
      case 'keys-settled': {
        const { type: _, ...keys } = event;
        this.#document['keys'] = keys;
        break;
      }
      case 'node-restarted':
        this.#restarted.push({ id: event.id, ...event.node, server: event.server, keys: event.keys });
        break;
      case 'synced':
      case 'verified': {
        const { type: _, ...result } = event;
        Object.assign(this.#document, result);
        break;
      }
      case 'usage-seen': {
        const { type: _, ...usage } = event;
        this.#document['usage'] = usage;
        break;
      }
      case 'source-released':
        this.#document['released'] = event.nodes;
        break;
      case 'note':
        this.#notes.push({ severity: event.severity, message: event.message });
        break;
      case 'slots-moving':
        this.#document['moving'] = event.moves;
        break;
      case 'slots-examined':
        this.#document['slots'] = event.slots;
        break;
      case 'keys-differ':
        this.#differing.push({
          slot: event.slot,
          database: event.database,
          keys: event.keys,
          nodes: event.nodes.map(formatAddress),
        });
        break;
      case 'replied':
        this.#replies.push({
          host: event.node.host,
          port: event.node.port,
          ok: event.ok,
          reply: event.reply,
        });
        break;
      case 'finished':
        this.#end(event);
        break;
    }
  }

  pause(): void {}

  #end({ ok, operation, outcome, unchanged, slots, keys, tookMs }: Finished): void {
    if (this.#replies.length > 0) this.#document['replies'] = this.#replies;
    if (this.#files.length > 0) this.#document['files'] = this.#files;
    if (this.#restarted.length > 0) this.#document['restarted'] = this.#restarted;
    if (this.#notes.length > 0) this.#document['notes'] = this.#notes;
    if (this.#differing.length > 0) this.#document['differing'] = this.#differing;
    const moved = this.#movesSlots || this.#output.countsMoves ? { slots, keys } : {};
    const document = {
      ok,
      operation,
      outcome,
      unchanged,
      ...moved,
      tookMs,
      ...this.#document,
      ...this.reports,
    };
    this.#session.write(`${JSON.stringify(document, undefined, 2)}\n`);
  }
}

/** A repair has an account for each round. */
function addAccounts(earlier: Account | undefined, later: Account): Account {
  const { sent = 0, found = 0, evicted = 0, missing = [] } = earlier ?? {};
  const doubt = earlier?.doubt ?? later.doubt;
  return {
    sent: sent + later.sent,
    found: found === null || later.found === null ? null : found + later.found,
    evicted: evicted + later.evicted,
    leftOnSource: later.leftOnSource,
    ...(later.onSource !== undefined && { onSource: later.onSource }),
    missing: [...missing, ...later.missing],
    ...(doubt !== undefined && { doubt }),
  };
}
