/** Prints --json: collects the events into one document. docs/reference/output.md lists its fields. */

import { describeImpact } from '../../cluster/outages/impact.ts';
import { outlookOf } from '../../cluster/outages/outlook.ts';
import { rendered } from '../../core/render.ts';
import { addAccounts } from '../../engine/outcome/accounts.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import {
  type ShownEvent,
  shownAccount,
  shownComparison,
  shownEvent,
  shownFinding,
} from '../../events/shown-events.ts';
import { planData } from '../../plan/plan-file.ts';
import type { Account } from '../../plan/reports.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { type Session, writeJson } from '../session.ts';
import { clusterData } from './data.ts';
import { groupData } from './group/data.ts';
import type { Output, View } from './output.ts';

type ListName = 'replies' | 'files' | 'restarted' | 'notes' | 'differing';

export class JsonView implements View {
  readonly reports: { preflight?: object; account?: object; deletion?: object; keys?: object } = {};
  readonly #session: Session;
  readonly #output: Output;
  readonly #document = {};
  /** Those that are not empty end the document. */
  readonly #lists: Record<ListName, unknown[]> = {
    replies: [],
    files: [],
    restarted: [],
    notes: [],
    differing: [],
  };
  #account: Account | undefined;
  #movesSlots = false;

  constructor(session: Session, output: Output) {
    this.#output = output;
    this.#session = session;
  }

  show(given: TribEvent): void {
    const event = shownEvent(given);
    Object.assign(this.#document, fieldsOf(given));
    const [list, item] = itemOf(event) ?? [];
    if (list !== undefined) this.#lists[list].push(item);
    if (event.type === 'planned')
      this.#movesSlots = event.plan.steps.some(({ kind }) => kind === 'move-slots');
    if (event.type === 'preflight') this.reports.preflight = { results: event.results, memory: event.memory };
    if (given.type === 'accounted') {
      this.#account = addAccounts(this.#account, given);
      this.reports.account = shownAccount(this.#account);
    }
    if (event.type === 'deletion-ended') this.reports.deletion = withoutType(event);
    if (event.type === 'keys-settled') this.reports.keys = withoutType(event);
    if (event.type === 'finished') this.#end(event);
  }

  pause(): void {}

  #end({
    ok,
    operation,
    outcome,
    changed,
    unchanged,
    data,
    reason,
    next,
    slots,
    keys,
    tookMs,
  }: Finished): void {
    const moved = this.#movesSlots || this.#output.countsMoves ? { slots, keys } : {};
    const lists = Object.fromEntries(Object.entries(this.#lists).filter(([, items]) => items.length > 0));
    const head = { ok, operation, outcome, changed, unchanged, ...moved, data, reason, next, tookMs };
    writeJson(this.#session, { ...head, ...this.#document, ...lists, ...this.reports });
  }
}

/** The fields that an event sets in the document. */
function fieldsOf(event: TribEvent): object {
  switch (event.type) {
    case 'surveyed':
      return clusterData(event.topology);
    case 'checked': {
      const { topology, findings } = event;
      const outlook = outlookOf(topology, findings);
      return {
        impact: describeImpact(topology, findings),
        outlook: outlook && { ...outlook, message: rendered(outlook.message) },
        ...clusterData(topology),
        findings: findings.map(shownFinding),
      };
    }
    case 'group-surveyed':
      return groupData(event.group);
    case 'group-checked':
      return { ...groupData(event.group), findings: event.findings.map(shownFinding) };
    case 'planned':
      return { plan: planData(event.plan), cost: event.cost };
    case 'plan-saved':
      return { planFile: event.file };
    case 'compared':
      return shownComparison(event);
    case 'interrupted':
      return { left: event.left, continueWith: event.continueWith };
    case 'backup-made':
      return { dir: event.dir, backup: event.manifest };
    case 'source-counted':
      return {
        source: { ...event.source, keys: event.keys, databases: event.databases, others: event.others },
      };
    case 'settings-compared':
    case 'users-compared':
    case 'synced':
    case 'verified':
      return withoutType(event);
    case 'usage-seen':
      return { usage: withoutType(event) };
    case 'source-released':
      return { released: event.nodes };
    case 'slots-moving':
      return { moving: event.moves };
    case 'slots-examined':
      return { slots: event.slots };
    default:
      return {};
  }
}

/** What an event adds to a list of the document. */
function itemOf(event: ShownEvent): [ListName, object] | undefined {
  switch (event.type) {
    case 'replied':
      return ['replies', { host: event.node.host, port: event.node.port, ok: event.ok, reply: event.reply }];
    case 'file-verified':
      return ['files', withoutType(event)];
    case 'node-restarted':
      return ['restarted', { id: event.id, ...event.node, server: event.server, keys: event.keys }];
    case 'note':
      return ['notes', withoutType(event)];
    case 'keys-differ': {
      const { slot, database, keys, nodes } = event;
      return ['differing', { slot, database, keys, nodes: nodes.map(formatAddress) }];
    }
    default:
      return undefined;
  }
}

function withoutType({ type: _, ...fields }: Pick<TribEvent, 'type'>): object {
  return fields;
}
