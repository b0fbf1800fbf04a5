/** Checks that each key fits into one command to its target. Pure. */
import { byteCount } from '../core/byte-count.ts';
import { escapeKey } from '../core/escape.ts';
import { requestLimits } from '../protocol/text/request-limit.ts';
import { type Flow, isWritten } from './facts.ts';
import { forEach, type Objection, type Rule, unchecked } from './rule.ts';

const maxKeysNamed = 10;

export const largeKeysRule: Rule = {
  name: 'large-keys',
  reason: 'incompatible',
  holds: 'No measured key exceeds proto-max-bulk-len or client-query-buffer-limit.',
  judge({ flows, plan }) {
    // An atomic migration and a sync send a large collection in parts.
    const mayBeSentWhole = (flow: Flow): boolean =>
      flow.way === 'atomic' ? plan.options.engine === 'auto' : isWritten(flow) && flow.way !== 'sync';
    return forEach(
      flows.filter((flow) => mayBeSentWhole(flow) && flow.keys > 0),
      (flow) => {
        const found = oversized(flow).slice(0, maxKeysNamed);
        return flow.way === 'atomic' ? found.map(ofFallback) : [...unknownLimits(flow), ...found];
      },
    );
  },
};

function ofFallback(objection: Objection): Objection {
  const message = `${objection.message} If the servers refuse the atomic migration, the move stops.`;
  return { ...objection, outcome: 'warning', message };
}

function unknownLimits({ way, source, target }: Flow): Objection[] {
  const objections: Objection[] = [];
  const command = 'CONFIG GET';
  if (target.settings === undefined) {
    const message = `proto-max-bulk-len and client-query-buffer-limit of ${target.name} are unknown, because it refuses ${command}.`;
    objections.push(unchecked(message, { node: target.name, command, subject: 'the size limit for keys' }));
  }
  const blocked = way === 'import' ? target : source;
  if (blocked !== undefined && blocked.settings === undefined) {
    const assumption =
      'trib assumes a node timeout of 15 s; if it is shorter, a large key can cause a failover.';
    const message = `The node timeout of ${blocked.name} is unknown, because it refuses ${command}. ${assumption}`;
    objections.push(
      unchecked(message, { node: blocked.name, command, subject: 'the node timeout', assumption }),
    );
  }
  return objections;
}

export function oversized({ target, largeKeys }: Flow): Objection[] {
  return largeKeys
    .toSorted((a, b) => b.bytes - a.bytes)
    .flatMap(({ key, bytes, isPayload }) =>
      requestLimits(target.settings)
        .filter((limit) => bytes > limit.bytes)
        .map(({ setting, bytes: limit }) => ({
          outcome: isPayload ? 'refused' : 'warning',
          message: `The key "${escapeKey(key)}" (${byteCount(bytes)}) ${isPayload ? 'exceeds' : 'may exceed'} ${setting} of ${target.name} (${byteCount(limit)}).`,
          remedy: `Raise ${setting} on ${target.name} and its replicas.`,
        })),
    );
}
