/** Escapes bytes and control characters, so that they never reach the terminal. */

/** "abc\x00": the bytes as ASCII, others as \xNN. */
export function escapeBytes(bytes: Buffer): string {
  return bytes.toString('latin1').replace(/[^\x20-\x7e]/g, asHex);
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

/** Text with its control characters as \xNN; tabs and line ends are kept. */
export function escapeControls(text: string): string {
  return text.replace(
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is escaped
    /[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g,
    asHex,
  );
}

/** Keeps foreign text on its line, so that it cannot pass for a line of trib. */
export function escapeLineEnds(text: string): string {
  return text.replaceAll('\n', asHex);
}

function asHex(character: string): string {
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

/** JSON.stringify escapes the other control characters itself. */
export function escapeJsonControls(json: string): string {
  return json.replace(/[\u007f-\u009f]/g, (character) => asHex(character).replace('x', 'u00'));
}
