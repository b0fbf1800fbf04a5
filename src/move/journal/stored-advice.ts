/** Reads the advice that journals and saved plans keep with a loss. Pure. */

import * as v from 'valibot';
import { ownLines, type Remedy, type Text } from '../../core/advice.ts';

function commandSchema() {
  const flags = v.array(v.object({ name: v.string(), value: v.optional(v.string()) }));
  return v.object({ program: v.string(), name: v.string(), operands: v.array(v.string()), flags });
}

/** Releases before 2.0 have stored the rendered string, and 0.5 with stars before it. Its commands are now only words. */
export function textSchema(): v.GenericSchema<unknown, Text> {
  const lines = v.array(v.array(v.union([v.string(), commandSchema()])));
  const stored = v.union([v.string(), v.object({ lines }), commandSchema()]);
  return v.pipe(
    stored,
    v.transform((text) => (typeof text === 'string' ? ownLines(text.replace(/^\*+ /, '')) : text)),
  );
}

/** Releases before 2.0 have stored a `role`. */
export function remedySchema(): v.GenericSchema<unknown, Remedy> {
  const [text, yes] = [textSchema(), v.exactOptional(v.literal(true))];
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
