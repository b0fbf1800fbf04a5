/**
 * Validates JSON with valibot, and names the invalid field in plain words. Schemas are built in functions, so that a
 * command that reads no JSON runs none of this at its start.
 */
import * as v from 'valibot';
import { messageOf, type TribError } from './errors.ts';
import { enforce, limits, OverLimit } from './limits.ts';
import { foreign } from './secrets.ts';

export function integer(min = 0, max = Number.MAX_SAFE_INTEGER): v.GenericSchema<number> {
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  return v.message(
    v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max)),
    `is not an integer ${range}`,
  );
}

/** Undefined if the text is not JSON or does not match. */
export function tryParseJson<T>(text: string, schema: v.GenericSchema<unknown, T>): T | undefined {
  const result = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), text);
  return result.success ? result.output : undefined;
}

/** Parses a file in one of trib's formats. Throws the error of `invalid`, whose `why` reads "seed.port is missing". */
export function parseFile<T>(
  text: string,
  { format, version }: { readonly format: string; readonly version: number },
  schema: v.GenericSchema<unknown, T>,
  invalid: (why: string) => TribError,
): T {
  let value: unknown;
  try {
    enforceDepth(text);
    value = JSON.parse(text);
  } catch (error) {
    throw invalid(error instanceof OverLimit ? error.message : whyNotJson(text, messageOf(error)));
  }
  if (!v.is(v.looseObject({ format: v.literal(format) }), value))
    throw invalid(`its "format" is not "${format}"`);
  if (value['version'] !== version)
    throw invalid(
      `its version is ${foreign(String(JSON.stringify(value['version'])))}, but this trib reads only version ${version}`,
    );
  const result = v.safeParse(schema, value, { abortEarly: true, message: defaultMessage });
  if (result.success) return result.output;
  const [issue] = result.issues;
  const field = v.getDotPath(issue)?.replaceAll(/\.(\d+)/g, '[$1]');
  throw invalid(`${field} ${issue.input === undefined ? 'is missing' : issue.message}`);
}

/** Throws an OverLimit for JSON that is nested too deeply, since code that recurses into it would overflow the stack. */
function enforceDepth(json: string): void {
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const character = json[at];
    if (character === '"') isInString = !isInString;
    else if (isInString) at += Number(character === '\\');
    else if (character === '[' || character === '{') enforce(limits.jsonDepth, ++depth);
    else if (character === ']' || character === '}') depth--;
  }
}

function defaultMessage({ type, expected }: v.BaseIssue<unknown>): string {
  if (type === 'picklist' || type === 'variant')
    return `is not one of ${expected?.match(/[\w-]+/g)?.join(', ')}`;
  return `is not ${{ string: 'a string', array: 'a list', object: 'an object' }[type] ?? 'valid'}`;
}

/** Why a file is not JSON; `message` is the parser's. */
function whyNotJson(text: string, message: string): string {
  if (text.trim() === '') return 'it is empty';
  if (/^\s*(?:```|~~~)/.test(text)) return 'it begins with a Markdown code fence (```); delete it';
  if (/end of JSON input|Unterminated string/.test(message)) return 'it is truncated';
  const position = /position (\d+)/.exec(message)?.[1];
  const line = position === undefined ? undefined : text.slice(0, Number(position)).split('\n').length;
  return `it is not JSON${line === undefined ? '' : ` (line ${line})`}`;
}
