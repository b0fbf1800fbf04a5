/** Says which events of each operation make up the result that a program awaits. Pure. */

import type { Topology } from '../cluster/model/topology.ts';
import type { ShownEvent } from '../events/shown-events.ts';
import type { Plan } from '../plan/plan.ts';
import type { Group } from '../sentinel/group.ts';

type EventType = ShownEvent['type'];
type EventOf<Type extends EventType> = Extract<ShownEvent, { readonly type: Type }>;

export interface Findings<Found> {
  /** The events to keep. */
  readonly types: readonly EventType[];
  /** True for an operation that changes nothing. For others, a run that is not `ok` rejects, unless it is a dry run. */
  readonly onlyLooks: boolean;
  of(events: readonly ShownEvent[]): Found;
}

function from<Type extends EventType, Found>(
  types: readonly Type[],
  of: (events: readonly EventOf<Type>[]) => Found,
  onlyLooks = true,
): Findings<Found> {
  return { types, onlyLooks, of: (events) => of(events as readonly EventOf<Type>[]) };
}

/** Returns the last event. Use it only for a type of event that every complete run yields. */
function lastOf<Event>(events: readonly Event[]): Event {
  return events.at(-1) as Event;
}

export function reportIn<Type extends EventType>(type: Type): Findings<{ readonly report: EventOf<Type> }> {
  return from([type], (events) => ({ report: lastOf(events) }));
}

export interface Planned {
  /** The last plan of the run. Undefined if it has made none. */
  readonly plan: Plan | undefined;
}

export const ofChange = from(['planned'], (events): Planned => ({ plan: events.at(-1)?.plan }), false);

export const ofBackup = from(['backup-made'], (events) => ({ manifest: events.at(-1)?.manifest }), false);

export const ofSync = from(
  ['planned', 'synced'],
  (events) => ({
    plan: events.findLast((event) => event.type === 'planned')?.plan,
    report: events.findLast((event) => event.type === 'synced'),
  }),
  false,
);

export interface Surveyed {
  /** Absent if the seeds are Sentinels. */
  readonly topology?: Topology;
  /** Present if the seeds are Sentinels. */
  readonly group?: Group;
}

function surveyedIn(event: { readonly topology: Topology } | { readonly group: Group }): Surveyed {
  return 'group' in event ? { group: event.group } : { topology: event.topology };
}

export const ofSurvey = from(['surveyed', 'group-surveyed'], (events) => surveyedIn(lastOf(events)));

export const ofCheck = from(['checked', 'group-checked'], (events) => ({
  ...surveyedIn(lastOf(events)),
  findings: lastOf(events).findings,
}));

export const ofCall = from(['replied'], (replies) => ({ replies }));

export const ofExport = from(['exported'], (events) => ({ layout: lastOf(events).layout }));

export const ofKeys = from(['keys-listed', 'keys-counted'], (events) => ({
  listed: events.flatMap((event) => (event.type === 'keys-listed' ? event.keys : [])),
  report: lastOf(events.filter((event) => event.type === 'keys-counted')),
}));

export const ofLocate = from(['key-located'], (events) => ({
  locations: events.map(({ location }) => location),
}));

export const ofWait = from([], () => ({}));
