/** Runs `trib info`, `trib nodes` and `trib slots`, which query the cluster once and show it. */

import type { Session } from '../../cli/session.ts';
import { writeJson } from '../../cli/session.ts';
import { eventLine } from '../../cli/views/data.ts';
import { describeMigration, migrationsIn } from '../../cluster/migrations.ts';
import { inOrder, type Topology } from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';
import { IsSentinel } from '../../survey/ask-node.ts';
import { look } from './run.ts';

export interface Report {
  text(topology: Topology, session: Session): string | Promise<string>;
  /** For --json. */
  data(topology: Topology): unknown;
  /** Only for commands that accept a Sentinel. */
  groupText?(event: TribEvent & { type: 'group-surveyed' }, session: Session): Promise<string>;
}

export async function showReport(report: Report, seeds: readonly Address[], session: Session): Promise<void> {
  for await (const event of look({ seeds, ...session.connection })) {
    if (event.type === 'group-surveyed' && report.groupText !== undefined) {
      session.write(await report.groupText(event, session));
      continue;
    }
    if (event.type === 'group-surveyed') throw new IsSentinel(event.group.seed);
    if (event.type !== 'surveyed') throw new TribError('failed', 'The cluster could not be queried.');
    const topology = { ...event.topology, nodes: inOrder(event.topology) };
    if (session.mode === 'events') session.write(`${eventLine(event)}\n`);
    else if (session.mode === 'json') writeJson(session, report.data(topology));
    else session.write(await report.text(topology, session));
  }
}

export function lines(texts: readonly string[]): string {
  return `${texts.join('\n')}\n`;
}

/** Returns "" if no slots are migrating. */
export function migrationLines(topology: Topology): string {
  const migrations = migrationsIn(topology) ?? [];
  return migrations.length === 0
    ? ''
    : `\n${lines(migrations.map((migration) => describeMigration(topology, migration)))}`;
}
