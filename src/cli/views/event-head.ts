/** Makes the fields that all lines of --events have. */

import { systemClock } from '../../core/clock.ts';
import { EVENTS_VERSION } from '../../events/events.ts';

export function eventHead(): { readonly v: number; readonly time: string } {
  return { v: EVENTS_VERSION, time: new Date(systemClock.nowMs()).toISOString() };
}
