/** Turns the bytes of a file or a pipe into text, in the encodings that editors and shells write. Pure. */

import { TextDecoder } from 'node:util';
import { TribError } from '../../core/errors.ts';

/**
 * Returns a decoder for the text that begins with these bytes: UTF-8 or UTF-16, with or without a byte-order mark, which
 * it removes. ASCII in UTF-16 has a zero byte in each character. Invalid bytes become U+FFFD.
 */
export function decoderFor(start: Uint8Array): TextDecoder {
  const [first, second] = start;
  const isLittle = (first === 0xff && second === 0xfe) || (first !== 0 && second === 0);
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && start.length > 1);
  return new TextDecoder(isLittle ? 'utf-16le' : isBig ? 'utf-16be' : 'utf-8');
}

export function decode(bytes: Uint8Array): string {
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
