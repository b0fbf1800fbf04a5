/** Output of `trib backup`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerCommandBackup. */

import { join } from 'node:path';
import type { Session } from '../../cli/session.ts';
import type { Output } from '../../cli/views/output.ts';
import { counted, notice } from '../../cli/views/terminal/text.ts';
import { byteCount } from '../../core/byte-count.ts';
import { NODES_FILE } from '../../plan/backup-manifest.ts';
import { formatAddress, sameAddress } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';

export const output: Output = {
  stop: {
    from: 'file-started',
    stopping:
      'Stopping and removing the unfinished backup.\nPress Ctrl-C again to exit at once and leave partial files.',
    stopped: 'Stopped. Partial files are left; the next backup to the same folder removes them.',
  },
  pipe: { event: eventLines },
  terminal: { event: terminalLines },
};

function eventLines(event: TribEvent, { paint }: Session): string[] {
  switch (event.type) {
    case 'file-started': {
      const { node, master } = event;
      const line = `>>> Node ${formatAddress(master)} -> Saving RDB...`;
      const replica = sameAddress(node, master) ? [] : [`    from its replica ${formatAddress(node)}`];
      return [paint('bold', line), ...replica];
    }
    case 'file-saved':
      return [`${event.file}: ${byteCount(event.bytes)}, sha256 ${event.sha256}`];
    case 'backup-made': {
      const { dir, manifest } = event;
      const warning = `*** The backup lacks the keys of slots ${manifest.missingSlots}.`;
      return [
        paint('bold', `Saving cluster configuration to: ${join(dir, NODES_FILE)}`),
        ...(manifest.missingSlots === '' ? [] : [paint('yellow', warning)]),
        paint('green', `[OK] Backup created into: ${dir}`),
      ];
    }
    default:
      return [];
  }
}

function terminalLines(event: TribEvent, session: Session): string[] | undefined {
  if (event.type !== 'backup-made') return undefined;
  const { files, missingSlots } = event.manifest;
  const total = (field: 'keys' | 'bytes'): number => files.reduce((sum, file) => sum + file[field], 0);
  const saved = `Saved ${counted(total('keys'), 'key')} of ${counted(files.length, 'master')}`;
  const missing = `The keys of these slots are missing: ${missingSlots}`;
  return [
    ...(missingSlots === '' ? [] : notice('warning', missing, session)),
    ...notice('done', `${saved} to ${event.dir} (${byteCount(total('bytes'))})`, session),
    ...notice('note', `To restore them: \`trib restore ${event.dir} HOST:PORT\``, session),
  ];
}
