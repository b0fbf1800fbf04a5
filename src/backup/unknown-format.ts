/** Refuses a file that only a newer server can read, and names the way to use it. */

import { basename } from 'node:path';
import { advice, asAlternative } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { shellWord } from '../core/shell-words.ts';
import { joinText, say, verbatim } from '../core/text.ts';
import { beginsCompressed, familyOfVersion } from '../protocol/rdb/version.ts';
import { FORMAT_BYTES, packedFormatOf, printCommand, readBytesAt } from './file-contents.ts';

export function unknownFormat(file: string, version: number, reason: string): TribError {
  const message = `${basename(file)} (RDB version ${version}) cannot be restored: ${reason}.`;
  return needsServer(message, file, `${familyOfVersion(version)}-server`);
}

/** Throws a TribError ("unsafe"), an RdbError, or the system's error. */
export async function refuseCompressed(file: string): Promise<void> {
  const head = await readBytesAt(file, 0, FORMAT_BYTES);
  const format = packedFormatOf(head);
  if (format !== undefined)
    throw new TribError('unsafe', `${basename(file)} cannot be restored: it is packed with ${format}.`, {
      reason: 'incompatible',
      hint: 'Unpack it first. trib unpacks only gzip.',
    });
  if (!beginsCompressed(head)) return;
  const message = `${basename(file)} cannot be restored: it is compressed as a whole.`;
  throw needsServer(message, file, 'valkey-server');
}

/** The server gets a copy, because it may save. A sync converts values, but takes only one source. */
function needsServer(message: string, file: string, server: string): TribError {
  const port = 6399;
  const source = `127.0.0.1:${port}`;
  const copy = file.endsWith('.gz') ? `${printCommand([file])} >` : `cp ${shellWord(file)}`;
  const hint = [
    joinText([
      'Use a newer trib, or load the file into a server with the version and modules that wrote it:',
      verbatim(
        `d=$(mktemp -d) && ${copy} "$d/dump.rdb" && ${server} --dir "$d" --bind 127.0.0.1 --port ${port}`,
      ),
    ]),
    say`To copy it into an empty cluster, even an older one, run: ${advice`trib sync HOST:PORT --from ${source} --once`}`,
    asAlternative(say`To compare it with a cluster, run: ${advice`trib verify HOST:PORT --from ${source}`}`),
    asAlternative(
      say`If the backup has several files, load each in turn and add it to a cluster of that version: ${advice`trib import HOST:PORT --from ${source} --copy`}`,
    ),
    asAlternative(
      'An import leaves out function libraries. That cluster can then be the source of the first two commands.',
    ),
  ];
  return new TribError('unsafe', message, { reason: 'incompatible', hint });
}
