/** Escapes bytes and control characters, so that they never reach the terminal. */

const hexDigits = '0123456789abcdef';

/** "abc\x00": the bytes as ASCII, others as \xNN. It fills a buffer, because `replace` needs an object for each match. */
export function escapeBytes(bytes: Buffer): string {
  const text = Buffer.allocUnsafe(escapedLength(bytes));
  for (let from = 0, to = 0; from < bytes.length; from++) {
    const byte = bytes[from] as number;
    if (isPrintable(byte)) text[to++] = byte;
    else {
      text[to++] = 0x5c;
      text[to++] = 0x78;
      text[to++] = hexDigits.charCodeAt(byte >> 4);
      text[to++] = hexDigits.charCodeAt(byte & 15);
    }
  }
  return text.toString('latin1');
}

/** The length of the result of `escapeBytes`. */
export function escapedLength(bytes: Buffer): number {
  let length = 0;
  for (let at = 0; at < bytes.length; at++) length += isPrintable(bytes[at] as number) ? 1 : 4;
  return length;
}

function isPrintable(byte: number): boolean {
  return byte >= 0x20 && byte <= 0x7e;
}

/** The name of a key, in bytes or latin1, for messages and events. A backslash is doubled only if it would be misread. */
export function escapeKey(key: Buffer | string): string {
  return key
    .toString('latin1')
    .replace(/\\(?=\\|x[\da-fA-F]{2}|[^ -~])/g, '\\\\')
    .replace(/[^ -~]/g, asHex);
}

/** The same with every backslash doubled, as patterns and the quotes of redis-cli need it. */
export function escapeKeyFully(key: Buffer | string): string {
  return escapeBytes(Buffer.from(key.toString('latin1').replaceAll('\\', '\\\\'), 'latin1'));
}

/** Reverses both. Any other backslash stands for itself. */
export function unescapeKey(text: string): Buffer {
  const byteOf = (_: string, hex?: string) => (hex ? String.fromCharCode(Number.parseInt(hex, 16)) : '\\');
  const latin1 = Buffer.from(text).latin1Slice();
  return Buffer.from(latin1.replace(/\\(?:\\|x([\da-fA-F]{2}))/g, byteOf), 'latin1');
}

/** Text with its control characters as \xNN, and those that reorder a line as \uNNNN. Tabs and line ends are kept. */
export function escapeControls(text: string): string {
  return text.replace(
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is escaped
    /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\p{Bidi_Control}]/gu,
    asHex,
  );
}

/** Keeps foreign text on its line, so that it cannot pass for a line of trib. */
export function escapeLineEnds(text: string): string {
  return text.replaceAll('\n', asHex);
}

function asHex(character: string): string {
  const code = character.charCodeAt(0).toString(16);
  return code.length > 2 ? `\\u${code.padStart(4, '0')}` : `\\x${code.padStart(2, '0')}`;
}

/** JSON.stringify escapes the other control characters itself. */
export function escapeJsonControls(json: string): string {
  return json.replace(/[\u007f-\u009f]/g, (character) => asHex(character).replace('x', 'u00'));
}
