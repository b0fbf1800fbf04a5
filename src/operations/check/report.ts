/** Runs `trib info`, `trib nodes` and `trib slots`, which query the cluster once and show it. */

import { type Session, writeJson } from '../../cli/session.ts';
import { eventLine } from '../../cli/views/data.ts';
import { writeWarning } from '../../cli/views/marks.ts';
import { inOrder, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { describeMigration, migrationsIn } from '../../cluster/slots/migrations.ts';
import { asLines } from '../../core/render.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { Group } from '../../sentinel/group.ts';
import { IsSentinel } from '../../survey/ask-node.ts';
import { surveyCluster } from './run.ts';

interface Shown<Subject> {
  text(subject: Subject, session: Session): string | Promise<string>;
  /** For --json. */
  data(subject: Subject): unknown;
}

export interface Report extends Shown<Topology> {
  /** Only for commands that accept a Sentinel. */
  readonly group?: Shown<Group>;
}

export async function showReport(report: Report, session: Session): Promise<void> {
  for await (const event of surveyCluster(session.connection)) {
    if (event.type === 'group-surveyed' && report.group === undefined) throw new IsSentinel(event.group.seed);
    if (session.mode === 'events') session.print(eventLine(event));
    else if (event.type === 'note') writeWarning(event.message, session);
    else if (event.type === 'surveyed')
      await show(report, { ...event.topology, nodes: inOrder(event.topology) }, session);
    else if (event.type === 'group-surveyed' && report.group !== undefined)
      await show(report.group, event.group, session);
  }
}

async function show<Subject>(
  { text, data }: Shown<Subject>,
  subject: Subject,
  session: Session,
): Promise<void> {
  if (session.mode === 'json') writeJson(session, data(subject));
  else session.write(await text(subject, session));
}

/** For output that does not show the state of nodes. */
export function warnOfSilentMasters(topology: Topology, session: Session): void {
  for (const node of slotHolders(topology).filter(({ view }) => view === undefined))
    writeWarning(say`Master ${mention(node)} does not answer.`, session);
}

export function lines(texts: readonly Text[]): string {
  return asLines(texts);
}

/** Returns no lines if no slots are migrating. */
export function migrationLines(topology: Topology): Text[] {
  const migrations = migrationsIn(topology) ?? [];
  return migrations.length === 0
    ? []
    : ['', ...migrations.map((migration) => describeMigration(topology, migration))];
}
