/** Checks that each key fits into one command to its target. Pure. */

import { asAlternative, withFlag } from '../core/advice.ts';
import { byteCount } from '../core/byte-count.ts';
import { escapeKey } from '../core/escape.ts';
import { say } from '../core/text.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { mention } from '../protocol/text/addresses.ts';
import { requestLimits } from '../protocol/text/request-limit.ts';
import { type Flow, isWritten } from './facts.ts';
import { couldBeAtomic } from './protection.ts';
import { forEach, type Rule, refused, unchecked, warning } from './rule.ts';

const maxKeysNamed = 10;

export const largeKeysRule: Rule = {
  name: 'large-keys',
  reason: 'incompatible',
  holds: 'No measured key exceeds proto-max-bulk-len or client-query-buffer-limit.',
  judge(facts) {
    const { flows, plan } = facts;
    // An atomic migration and a sync send a large collection in parts.
    const mayBeSentWhole = (flow: Flow): boolean =>
      flow.way === 'atomic' ? plan.options.engine === 'auto' : isWritten(flow) && flow.way !== 'sync';
    return forEach(
      flows.filter((flow) => mayBeSentWhole(flow) && flow.keys > 0),
      (flow) => {
        const found = oversized(flow).slice(0, maxKeysNamed);
        if (flow.way === 'atomic') return found.map(ofFallback);
        return [...unknownLimits(flow), ...(couldBeAtomic(flow, facts) ? found.map(orAtomic) : found)];
      },
    );
  },
};

function orAtomic(objection: PreflightResult): PreflightResult {
  const { outcome, message, remedies = [] } = objection;
  if (outcome !== 'refused') return objection;
  const way = 'If the key is a collection, --engine atomic sends it in parts, but keeps no copies.';
  return refused(message, [...remedies, asAlternative(withFlag(way, '--engine atomic'))]);
}

function ofFallback(objection: PreflightResult): PreflightResult {
  const message = say`${objection.message} If the servers refuse the atomic migration, the move stops.`;
  return { ...objection, outcome: 'warning', message };
}

function unknownLimits({ way, source, target }: Flow): PreflightResult[] {
  const objections: PreflightResult[] = [];
  const command = 'CONFIG GET';
  if (target.settings === undefined) {
    const message = say`proto-max-bulk-len and client-query-buffer-limit of ${mention(target.name)} are unknown, because it refuses ${command}.`;
    objections.push(unchecked(message, { node: target.name, command, subject: 'the size limit for keys' }));
  }
  const blocked = way === 'import' ? target : source;
  if (blocked !== undefined && blocked.settings === undefined) {
    const assumption =
      'trib assumes a node timeout of 15 s; if it is shorter, a large key can cause a failover.';
    const message = say`The node timeout of ${mention(blocked.name)} is unknown, because it refuses ${command}. ${assumption}`;
    objections.push(
      unchecked(message, { node: blocked.name, command, subject: 'the node timeout', assumption }),
    );
  }
  return objections;
}

export function oversized({ target, largeKeys }: Flow): PreflightResult[] {
  return largeKeys
    .toSorted((a, b) => b.bytes - a.bytes)
    .flatMap(({ key, bytes, isPayload }) =>
      requestLimits(target.settings)
        .filter((limit) => bytes > limit.bytes)
        .map(({ setting, bytes: limit }) =>
          (isPayload ? refused : warning)(
            say`The key "${escapeKey(key)}" (${byteCount(bytes)}) ${isPayload ? 'exceeds' : 'may exceed'} ${setting} of ${mention(target.name)} (${byteCount(limit)}).`,
            say`Raise ${setting} on ${mention(target.name)} and its replicas.`,
          ),
        ),
    );
}
