/**
 * Checks options and arguments at run time, because most test runners do not check types. Suggestions are part of the
 * message: a runner shows no hint.
 */
import { inspect } from 'node:util';
import * as v from 'valibot';
import { TribError } from '../core/errors.ts';
import { suggestionFor } from '../core/suggest.ts';
import { allRows, sentinelRows } from '../node/command-list.ts';
import { directiveTable } from '../node/config/directives.ts';
import { otherDirectives } from '../node/config/load.ts';
import { type ReleaseName, releaseNames } from '../node/config/releases.ts';

/** The releases of Redis and Valkey that a node in the test process can stand for. */
export type ServerVersion = ReleaseName;

/** Throws a TribError ("usage"). Only the message of `oneOf` shows the value, because others may be passwords. */
export function check(value: unknown, schema: v.GenericSchema, name: string): void {
  const [issue] = v.safeParse(schema, value, { abortEarly: true }).issues ?? [];
  if (issue === undefined) return;
  if (issue.type === 'picklist') throw new TribError('usage', issue.message);
  const [option = name, directive] = issue.path?.map(({ key }) => String(key)) ?? [];
  const subject = directive === undefined ? option : `${option}['${directive}']`;
  throw new TribError('usage', `${subject} must be ${issue.message}.`);
}

export function checkOptions<Options extends object>(
  options: Options,
  entries: Readonly<Record<keyof Options, v.GenericSchema>>,
): void {
  const names = v.record(oneOf(Object.keys(entries), 'option'), v.unknown());
  check(options, v.pipe(anObject, names, v.partial(v.object<v.ObjectEntries>(entries))), 'The options');
}

const anObject = v.custom<Record<string, unknown>>(
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
  'an object',
);
export const aBoolean = v.boolean('true or false');
export const aString = v.string('a string');
export const anArray = v.array(v.unknown(), 'an array');
export const aDuration = v.message(
  v.pipe(v.number(), v.finite(), v.minValue(0)),
  'a number of milliseconds, 0 or more',
);
export const aVersion = oneOf(releaseNames, 'version');

export function atLeast(min: number): v.GenericSchema {
  return v.message(v.pipe(v.number(), v.integer(), v.minValue(min)), `an integer of at least ${min}`);
}

export function oneOf(known: readonly string[], what: string): v.GenericSchema<string> {
  return v.picklist(known, ({ input }) => {
    const meant = suggestionFor(String(input), known);
    const suggestion = meant === undefined ? '' : ` Did you mean '${meant}'?`;
    const choices = known.length > 20 ? '' : ` Known are: ${known.join(', ')}.`;
    return `Unknown ${what} ${inspect(input)}.${suggestion}${choices}`;
  });
}

const aDirectiveValue = v.union([v.string(), v.number()], "a string, as in redis.conf: 'yes', '100mb'");

/** Directives for a real server, which checks their names when it starts. */
export const anyConfig = v.pipe(anObject, v.record(v.string(), aDirectiveValue));

const bundledConfig = v.lazy(() => {
  const names = directiveTable().flatMap(({ name, alias, newName }) => [name, alias, newName?.name]);
  const aDirective = oneOf([...names.filter((one) => one !== undefined), ...otherDirectives], 'directive');
  return v.pipe(anObject, v.record(v.pipe(v.string(), v.toLowerCase(), aDirective), aDirectiveValue));
});

/** For the options that clusters, servers and Sentinel groups share. */
export const sharedChecks = { config: bundledConfig, password: aString, tls: aBoolean };

/** Checks the arguments of `failNext`. */
export function checkFailure(command: string, error: string, times: number): void {
  check(command, aString, 'command');
  check(error, aString, 'error');
  if (times !== Number.POSITIVE_INFINITY) check(times, atLeast(1), 'times');
  // Commands of modules, such as JSON.GET, can fail although the node lacks them.
  if (command === '*' || command.includes('.')) return;
  const names = [...allRows, ...sentinelRows].flatMap(({ name, subcommands = [] }) => [
    name,
    ...subcommands.map((subcommand) => `${name} ${subcommand.name}`),
  ]);
  const known = names.map((name) => name.toUpperCase());
  check(command.toUpperCase(), oneOf(known, 'command'), 'command');
}
