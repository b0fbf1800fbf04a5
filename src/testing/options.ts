/**
 * Checks options and arguments at run time, because most test runners do not check types. Suggestions are part of the
 * message: a runner shows no hint.
 */
import { inspect } from 'node:util';
import { TribError } from '../core/errors.ts';
import { suggestionFor } from '../core/suggest.ts';
import { allRows, sentinelRows } from '../node/command-list.ts';
import { directiveTable } from '../node/config/directives.ts';
import { otherDirectives } from '../node/config/load.ts';
import { type ReleaseName, releaseNames } from '../node/config/releases.ts';

/** The releases of Redis and Valkey that a node in the test process can stand for. */
export type ServerVersion = ReleaseName;

/** Throws a TribError ("usage") for a wrong value. */
type Check = (value: unknown, name: string) => void;

export function checkOptions<Options extends object>(
  options: Options,
  checks: Readonly<Record<keyof Options, Check>>,
): void {
  anObject(options, 'The options');
  for (const [name, value] of Object.entries(options)) {
    oneOf(Object.keys(checks))(name, 'option');
    if (value !== undefined) checks[name as keyof Options](value, name);
  }
}

/** The message leaves out the value, which may be a password. */
function must(be: string, isRight: (value: unknown) => boolean): Check {
  return (value, name) => {
    if (!isRight(value)) throw new TribError('usage', `${name} must be ${be}.`);
  };
}

const anObject = must(
  'an object',
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
);
export const aBoolean = must('true or false', (value) => typeof value === 'boolean');
export const aString = must('a string', (value) => typeof value === 'string');
export const anArray = must('an array', Array.isArray);
export const aDuration = must(
  'a number of milliseconds, 0 or more',
  (value) => Number.isFinite(value) && Number(value) >= 0,
);
export const aVersion = oneOf(releaseNames);

export function atLeast(min: number): Check {
  return must(`an integer of at least ${min}`, (value) => Number.isInteger(value) && Number(value) >= min);
}

/** Longer lists of choices are left out of messages. */
const maxListed = 20;

export function oneOf(known: readonly string[]): Check {
  return (value, name) => {
    if (known.includes(value as string)) return;
    const meant = suggestionFor(String(value), known);
    const suggestion = meant === undefined ? '' : ` Did you mean '${meant}'?`;
    const choices = known.length > maxListed ? '' : ` Known are: ${known.join(', ')}.`;
    throw new TribError('usage', `Unknown ${name} ${inspect(value)}.${suggestion}${choices}`);
  };
}

const aDirectiveValue = must("a string, as in redis.conf: 'yes', '100mb'", (value) =>
  ['string', 'number'].includes(typeof value),
);

/** Directives for a real server, which checks their names when it starts. */
export const anyConfig: Check = (config, name) => {
  anObject(config, name);
  for (const [directive, value] of Object.entries(config as object))
    aDirectiveValue(value, `${name}['${directive}']`);
};

const bundledConfig: Check = (config, name) => {
  anyConfig(config, name);
  const names = directiveTable().flatMap(({ name, alias, newName }) => [name, alias, newName?.name]);
  const aDirective = oneOf([...names.filter((one) => one !== undefined), ...otherDirectives]);
  for (const directive of Object.keys(config as object)) aDirective(directive.toLowerCase(), 'directive');
};

/** For the options that clusters, servers and Sentinel groups share. */
export const sharedChecks = { config: bundledConfig, password: aString, tls: aBoolean };

/** Checks the arguments of `failNext`. */
export function checkFailure(command: string, error: string, times: number): void {
  aString(command, 'command');
  aString(error, 'error');
  if (times !== Number.POSITIVE_INFINITY) atLeast(1)(times, 'times');
  // Commands of modules, such as JSON.GET, can fail although the node lacks them.
  if (command === '*' || command.includes('.')) return;
  const names = [...allRows, ...sentinelRows].flatMap(({ name, subcommands = [] }) => [
    name,
    ...subcommands.map((subcommand) => `${name} ${subcommand.name}`),
  ]);
  oneOf(names.map((name) => name.toUpperCase()))(command.toUpperCase(), 'command');
}
