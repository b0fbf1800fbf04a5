/** Reads the advice that journals and saved plans keep with a loss. Pure. */

import * as v from 'valibot';
import { advice, joinText, ownLines, type Remedy, type Text } from '../../core/advice.ts';

function commandSchema() {
  const flags = v.array(v.object({ name: v.string(), value: v.optional(v.string()) }));
  return v.object({ program: v.string(), name: v.string(), operands: v.array(v.string()), flags });
}

/** `fromString` converts what releases before 2.0 have stored, which is the rendered text. */
function textSchema(fromString: (stored: string) => Text): v.GenericSchema<unknown, Text> {
  const lines = v.array(v.array(v.union([v.string(), commandSchema()])));
  const stored = v.union([v.string(), v.object({ lines }), commandSchema()]);
  return v.pipe(
    stored,
    v.transform((text) => (typeof text === 'string' ? fromString(text) : text)),
  );
}

/**
 * Reads a stored message, without the asterisks that trib 0.5 put before it. A message can contain names of keys, so no
 * part of it is read as a command.
 */
export function messageSchema(): v.GenericSchema<unknown, Text> {
  return textSchema((stored) => ownLines(stored.replace(/^\*+ /, '')));
}

/** An old hint has its commands between backquotes. They must stay commands, or their lists of slots would be shortened. */
export function hintSchema(): v.GenericSchema<unknown, Text> {
  const wordsOf = (line: string): string[] =>
    (line.match(/(?:\\'|'[^']*'|\S)+/g) ?? []).map((word) => word.replace(/'([^']*)'|\\(')/g, '$1$2'));
  return textSchema((stored) => {
    const parts = stored.split(/`((?:trib (?:check|fix|restore|resume)|redis-cli -h)[^`\n]*)`/);
    return joinText(
      parts.map((part, at) => (at % 2 === 0 ? ownLines(part) : advice`${wordsOf(part)}`)),
      '',
    );
  });
}

/** Reads a stored remedy. Releases before 2.0 stored a `role` with it. */
export function remedySchema(): v.GenericSchema<unknown, Remedy> {
  const [text, yes] = [hintSchema(), v.exactOptional(v.literal(true))];
  const action = v.exactOptional(v.picklist(['run', 'wait', 'start', 'connect', 'list', 'save', 'inspect']));
  const [command, discards] = [v.exactOptional(commandSchema()), v.exactOptional(v.string())];
  return v.pipe(
    v.object({
      text,
      action,
      command,
      discards,
      alternative: yes,
      isState: yes,
      role: v.optional(v.string()),
    }),
    v.transform(({ role, ...remedy }) => ({
      ...remedy,
      ...(role === 'alternative' && { alternative: true as const }),
      ...(role === 'state' && { isState: true as const }),
    })),
  );
}
