/** Judges keys that travel as payloads of DUMP, and so arrive without their protection from eviction. Pure. */

import { memoryOf } from '../cluster/settings/memory.ts';
import { orWithFlag } from '../core/advice.ts';
import { say } from '../core/text.ts';
import { lostProtection } from '../move/lost-protection.ts';
import { hasSource, isWritten } from './facts.ts';
import { couldBeAtomic } from './protection.ts';
import { type Rule, refusedUnless } from './rule.ts';

export const blessedKeysRule: Rule = {
  name: 'blessed-keys',
  reason: 'data-at-risk',
  judge: (facts) =>
    facts.flows
      .filter(isWritten)
      .filter(hasSource)
      .flatMap((flow) => {
        const { way, source, target } = flow;
        const loss = lostProtection(source.name, source.info);
        if (loss === undefined || way === 'atomic') return [];
        const message = couldBeAtomic(flow, facts) ? say`${loss} A move with --no-durable keeps it.` : loss;
        const { evicts, limitBytes } = memoryOf(target.info);
        const mayEvict = evicts && Number.isFinite(limitBytes);
        return refusedUnless(
          facts.options.allowEviction === true || !mayEvict,
          message,
          orWithFlag(
            'List them with BLESS SCAN 0 NO-EVICT, and add --allow-eviction. Afterwards, run BLESS SET KEY NO-EVICT for each on its new master.',
            '--allow-eviction',
          ),
        );
      }),
};
