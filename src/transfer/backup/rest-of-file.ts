/**
 * Judges the bytes after the end of an RDB file. redis-cli does not truncate a file that it overwrites, so the rest of a
 * longer one may follow the checksum, and servers ignore it. Commands or another RDB file there are data.
 */
import { basename } from 'node:path';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { RdbError } from '../../protocol/rdb/errors.ts';
import type { RdbScanner } from '../../protocol/rdb/scanner.ts';
import { beginsWithCommand, needsReplay, readBytesAt } from './append-only.ts';

/** The mark of a diskless transfer, and a header. */
const headBytes = 64;

/** Returns a warning if the bytes can be ignored. Throws a TribError, an RdbError or an error of the system. */
export async function judgeRest(
  file: string,
  { at, bytes, isEndChecked }: NonNullable<RdbScanner['rest']>,
): Promise<string> {
  const head = (await readBytesAt(file, at, headBytes)).latin1Slice();
  if (beginsWithCommand(head)) throw await needsReplay(file, [file]);
  if (/^(?:[0-9a-f]{40})?(?:REDIS|VALKEY)\d{3}/.test(head))
    throw new TribError(
      'failed',
      `${basename(file)} cannot be restored: another RDB file follows its end at byte ${at}.`,
      { hint: 'Put the files into one folder, each by itself, and name the folder.' },
    );
  if (!isEndChecked)
    throw new RdbError('there is data after its end and no checksum, so it may be cut short or damaged');
  return `Ignored: ${counted(bytes, 'byte')} after the end of ${basename(file)}, whose checksum is right. redis-cli leaves such bytes when it overwrites a longer file.`;
}
