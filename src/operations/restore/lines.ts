/** Output of `trib restore`. */

import { basename } from 'node:path';
import type { Session } from '../../cli/session.ts';
import type { Output, Settled } from '../../cli/views/output.ts';
import { counted } from '../../cli/views/terminal/text.ts';
import { byteCount } from '../../core/byte-count.ts';
import type { TribEvent } from '../../runtime/events.ts';

export const output: Output = {
  pipe: { event: eventLines },
  terminal: {
    preview: () => ({ heading: 'Restore a backup into the cluster', steps: 'if-several' }),
    ending: (_event, _steps, settled) => settled && `Restored ${settledText(settled)} in`,
  },
};

function eventLines(event: TribEvent, { paint }: Session): string[] {
  switch (event.type) {
    case 'file-verified': {
      const { file, bytes, keys, otherKeys, functions } = event;
      const parts = [
        `${keys} keys`,
        ...(otherKeys > 0 ? [`${otherKeys} in other databases than 0`] : []),
        ...(functions > 0 ? [`${functions} function ${functions === 1 ? 'library' : 'libraries'}`] : []),
        byteCount(bytes),
      ];
      return [`${paint('green', '[OK]')} ${basename(file)} is valid: ${parts.join(', ')}`];
    }
    case 'keys-settled':
      return [
        paint('green', `[OK] ${[`${event.written} keys restored`, ...skippedKeys(event)].join(', ')}.`),
      ];
    default:
      return [];
  }
}

export function settledText(settled: Settled): string {
  const skipped = skippedKeys(settled).join(', ');
  return `${counted(settled.written, 'key')}${skipped && ` (${skipped})`}`;
}

function skippedKeys({ already, expired, strayKeys }: Settled): string[] {
  return [
    ...(already > 0 ? [`${already} already existed`] : []),
    ...(expired > 0 ? [`${expired} expired`] : []),
    ...(strayKeys === undefined ? [] : [`${strayKeys} left out as outside the slots of their file`]),
  ];
}
