/** Defines the errors for RDB files that cannot be loaded. */

/** The message is a sentence for the operator. */
export class RdbError extends Error {
  override readonly name: string = 'RdbError';
}

/** The file is corrupt: its checksum does not match. */
export class RdbChecksumError extends RdbError {
  override readonly name = 'RdbChecksumError';
}

/** The file has something that only a newer program can read, unless it is corrupt. */
export class RdbUnknownContent extends RdbError {
  override readonly name = 'RdbUnknownContent';
}

/** Formats a key for an error message: at most 128 characters, non-printable ones as \xhh. */
export function printableKey(key: string): string {
  const shown = key.length > 128 ? `${key.slice(0, 128)}...` : key;
  return shown.replace(/[^ -~]/g, (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`);
}
