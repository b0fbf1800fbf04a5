/** Output of `trib backup`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerCommandBackup. */

import { join } from 'node:path';
import { textWithAccess } from '../../cli/access/advised-access.ts';
import type { Session } from '../../cli/session.ts';
import type { EventOf, Output } from '../../cli/views/output.ts';
import { notice } from '../../cli/views/terminal/text.ts';
import { advice } from '../../core/advice.ts';
import { byteCount } from '../../core/byte-count.ts';
import { counted } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { NODES_FILE } from '../../plan/backup-manifest.ts';
import { formatAddress, sameAddress } from '../../protocol/text/addresses.ts';

export const output: Output = {
  stop: {
    from: 'file-started',
    stopping:
      'Stopping and removing the unfinished backup.\nPress Ctrl-C again to exit at once and leave partial files.',
    stopped: 'Stopped. Partial files are left; the next backup to the same folder removes them.',
  },
  pipe: {
    on: {
      'file-started': ({ node, master }) => [
        `>>> Node ${formatAddress(master)} -> Saving RDB...`,
        ...(sameAddress(node, master) ? [] : [`    from its replica ${formatAddress(node)}`]),
      ],
      'file-saved': ({ file, bytes, sha256 }) => [`${file}: ${byteCount(bytes)}, sha256 ${sha256}`],
      'backup-made': ({ dir, manifest: { missingSlots } }) => [
        `Saving cluster configuration to: ${join(dir, NODES_FILE)}`,
        ...(missingSlots === '' ? [] : [`*** The backup lacks the keys of slots ${missingSlots}.`]),
        `[OK] Backup created into: ${dir}`,
      ],
    },
  },
  terminal: { on: { 'backup-made': terminalLines } },
};

function terminalLines(event: EventOf<'backup-made'>, session: Session): string[] {
  const { files, missingSlots } = event.manifest;
  const total = (field: 'keys' | 'bytes'): number => files.reduce((sum, file) => sum + file[field], 0);
  const saved = `Saved ${counted(total('keys'), 'key')} of ${counted(files.length, 'master')}`;
  const missing = `The keys of these slots are missing: ${missingSlots}`;
  return [
    ...(missingSlots === '' ? [] : notice('warning', missing, session)),
    ...notice('done', `${saved} to ${event.dir} (${byteCount(total('bytes'))})`, session),
    ...notice(
      'note',
      say`To restore them: ${textWithAccess(advice`trib restore ${event.dir} HOST:PORT`, session.sides)}`,
      session,
    ),
  ];
}
