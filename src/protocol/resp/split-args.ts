/**
 * Splits a line into arguments with Redis's quoting rules, for inline requests and redis.conf. In double quotes, \n
 * \r \t \b \a and \xHH are escapes, and any other escaped character stands for itself. In single quotes, only \' is
 * an escape.
 * Source: Redis sds.c sdssplitargs.
 */

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

/** Like C's isspace. */
function isSpace(code: number): boolean {
  return code === 32 || (code >= 9 && code <= 13);
}

/** Characters that end an unquoted word: fewer than isspace accepts. */
function endsWord(code: number): boolean {
  return code === 32 || code === 10 || code === 13 || code === 9;
}

function hexValue(line: string, at: number): number | undefined {
  const pair = line.slice(at, at + 2);
  return /^[0-9a-fA-F]{2}$/.test(pair) ? Number.parseInt(pair, 16) : undefined;
}

/** Reads a quoted text whose opening quote is at `start - 1`. Returns undefined if the closing quote is missing. */
function quoted(line: string, start: number, quote: string): { text: string; next: number } | undefined {
  let text = '';
  for (let at = start; at < line.length; at++) {
    const char = line[at] as string;
    if (char === quote) return { text, next: at + 1 };
    if (char !== '\\' || at + 1 >= line.length) {
      text += char;
      continue;
    }
    const escaped = line[at + 1] as string;
    if (quote === "'") {
      text += escaped === "'" ? "'" : '\\';
      if (escaped === "'") at++;
      continue;
    }
    const byte = escaped === 'x' ? hexValue(line, at + 2) : undefined;
    if (byte !== undefined) {
      text += String.fromCharCode(byte);
      at += 3;
    } else {
      text += escapes[escaped] ?? escaped;
      at++;
    }
  }
  return undefined;
}

/**
 * Splits a latin1 line. Returns undefined if the quotes are unbalanced or a closing quote is not followed by a space.
 * A NUL character ends the line.
 */
export function splitArgs(line: string): string[] | undefined {
  const [text = ''] = line.split('\0', 1);
  const args: string[] = [];
  let at = 0;
  for (;;) {
    while (at < text.length && isSpace(text.charCodeAt(at))) at++;
    if (at >= text.length) return args;
    let arg = '';
    while (at < text.length && !endsWord(text.charCodeAt(at))) {
      const char = text[at] as string;
      if (char !== '"' && char !== "'") {
        arg += char;
        at++;
        continue;
      }
      const part = quoted(text, at + 1, char);
      if (part === undefined) return undefined;
      if (part.next < text.length && !isSpace(text.charCodeAt(part.next))) return undefined;
      arg += part.text;
      at = part.next;
      break;
    }
    args.push(arg);
  }
}
