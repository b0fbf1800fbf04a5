/** Escapes bytes and control characters, so that they never reach the terminal. */

/** "abc\x00": the bytes as ASCII, others as \xNN. */
export function escapeBytes(bytes: Buffer): string {
  return bytes.toString('latin1').replace(/[^\x20-\x7e]/g, asHex);
}

/** Text with its control characters as \xNN; tabs and line ends are kept. */
export function escapeControls(text: string): string {
  return text.replace(
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is escaped
    /[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g,
    asHex,
  );
}

function asHex(character: string): string {
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

/** JSON.stringify escapes the other control characters itself. */
export function escapeJsonControls(json: string): string {
  return json.replace(/[\u007f-\u009f]/g, (character) => asHex(character).replace('x', 'u00'));
}
