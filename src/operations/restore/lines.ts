/** Lines about a restore. */
import { basename } from 'node:path';
import type { Session } from '../../cli/session.ts';
import { byteCount } from '../../core/byte-count.ts';
import type { TribEvent } from '../../execute/events.ts';

export const restoreLines = { event };

function event(happened: TribEvent, { paint }: Session): string[] {
  switch (happened.type) {
    case 'file-verified': {
      const { file, bytes, keys, otherKeys, functions } = happened;
      const parts = [
        `${keys} keys`,
        ...(otherKeys > 0 ? [`${otherKeys} in other databases than 0`] : []),
        ...(functions > 0 ? [`${functions} function ${functions === 1 ? 'library' : 'libraries'}`] : []),
        byteCount(bytes),
      ];
      return [`${paint('green', '[OK]')} ${basename(file)} is valid: ${parts.join(', ')}`];
    }
    case 'keys-settled': {
      const { written, already, expired } = happened;
      const parts = [
        `${written} keys restored`,
        ...(already > 0 ? [`${already} already existed`] : []),
        ...(expired > 0 ? [`${expired} expired`] : []),
      ];
      return [paint('green', `[OK] ${parts.join(', ')}.`)];
    }
    default:
      return [];
  }
}
