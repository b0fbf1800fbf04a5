/** Lets a test compare the texts of src/ with strings. */
import { mapMentions, type Text } from '../../../src/core/text.ts';

function isText(value: object): value is Text & object {
  if ('of' in value && 'words' in value) return true;
  return 'lines' in value && Array.isArray(value.lines) && value.lines[0]?.pieces !== undefined;
}

/** Returns a copy in which each text has the words of its mentions in their place. Instances of classes stay as they are. */
export function plain<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Promise) return value.then(plain) as T;
  if (Array.isArray(value)) return value.map(plain) as T;
  if (isText(value)) return mapMentions(value, ({ words }) => words) as T;
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, plain(field)])) as T;
}
