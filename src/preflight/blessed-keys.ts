/** Warns that keys which travel as payloads of DUMP arrive without their protection from eviction. Pure. */

import { lostProtection } from '../move/lost-protection.ts';
import { hasSource, isWritten } from './facts.ts';
import { type Rule, warning } from './rule.ts';

export const blessedKeysRule: Rule = {
  name: 'blessed-keys',
  judge: ({ flows }) =>
    flows
      .filter(isWritten)
      .filter(hasSource)
      .flatMap(({ way, source }) => {
        const message = lostProtection(source.name, source.info);
        if (message === undefined || way === 'atomic') return [];
        return warning(
          message,
          'List them first with BLESS SCAN 0 NO-EVICT, and afterwards run BLESS SET KEY NO-EVICT for each on its new master.',
        );
      }),
};
