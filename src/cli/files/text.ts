/** Turns the bytes of a file or a pipe into text, in the encodings that editors and shells write. Pure. */

import { TextDecoder } from 'node:util';
import { TribError } from '../../core/errors.ts';

const encodingsByMark: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' };

/** Returns a decoder for UTF-8, or for UTF-16 if `start` has its byte order mark. Invalid bytes become U+FFFD. */
export function decoderFor(start: Buffer): TextDecoder {
  return new TextDecoder(encodingsByMark[start.toString('hex', 0, 2)]);
}

export function decode(bytes: Buffer): string {
  return decoderFor(bytes).decode(bytes);
}

/** Throws a TribError ("usage") if a decoded password has invalid bytes or control characters, which nobody could type. */
export function requireText(password: string, flag: string): string {
  if (!/[\p{Cc}\ufffd\ufeff]/u.test(password.replaceAll('\t', ''))) return password;
  throw new TribError(
    'usage',
    `The password for ${flag} is not text. Save it as UTF-8, on a line of its own.`,
    {
      unchanged: true,
    },
  );
}
