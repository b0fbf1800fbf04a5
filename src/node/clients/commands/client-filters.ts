/**
 * Parses the filters of CLIENT LIST and CLIENT KILL, such as "TYPE pubsub MAXAGE 60".
 * Source: Redis networking.c clientKillCommand; Valkey networking.c parseClientFiltersOrReply.
 */

import { error } from '../../../protocol/resp/encode.ts';
import { parseInteger } from '../../commands/table/arguments.ts';
import { SYNTAX_ERROR } from '../../commands/table/errors.ts';
import { lacks, type Release } from '../../config/releases.ts';
import type { Client } from '../client.ts';
import { capabilitiesOf, flagsOf } from '../connections/describe.ts';
import type { Context } from '../node.ts';

type ClientTest = (client: Client, nowMs: number) => boolean;

export interface ClientFilters {
  readonly tests: readonly ClientTest[];
  /** SKIPME; undefined if it is not given. */
  readonly skipsCaller: boolean | undefined;
}

function parseClientType(text: string, release: Release | undefined): Client['kind'] | undefined {
  const word = text.toLowerCase();
  if (word === 'slave') return 'replica';
  if (word === 'primary' && !lacks('valkey-8.0.0', release)) return 'master';
  return (['normal', 'replica', 'pubsub', 'master'] as const).find((kind) => kind === word);
}

const BAD_ID = error('ERR client-id should be greater than 0');

/** Parses a positive number. `name` is for the error. */
function parsePositive(name: string, text: string): number | string {
  const value = parseInteger(text);
  if (value === undefined) return error(`ERR ${name} is not an integer or out of range`);
  return value > 0 ? value : error(`ERR ${name} should be greater than 0`);
}

/** Accepts text whose letters are all in `known`. */
function checkLetters(what: string, text: string, known: string, negated: string): string | undefined {
  if ([...text].every((letter) => known.includes(letter))) return undefined;
  const place = negated === '' ? 'provided' : negated;
  return error(`ERR Unknown ${what} found in the ${place} filter: ${text}`);
}

const includesAll = (all: string, wanted: string): boolean =>
  [...wanted].every((letter) => all.includes(letter));

const ipOf = ({ address }: Client): string =>
  address.slice(0, Math.max(0, address.lastIndexOf(':'))).replace(/^\[|\]$/g, '');

/** The filters with one value. `negated` is the option if it begins with NOT-. Returns a test or an error reply. */
const filters: Readonly<
  Record<string, (value: string, context: Context, negated: string) => ClientTest | string>
> = {
  type(value, { node }) {
    const kind = parseClientType(value, node.commands.limit);
    return kind === undefined
      ? error(`ERR Unknown client type '${value}'`)
      : (client) => client.kind === kind;
  },
  user(value, { node }) {
    const user = node.acl.user(value);
    return user === undefined ? error(`ERR No such user '${value}'`) : (client) => client.user === user;
  },
  addr: (value) => (client) => client.address === value,
  laddr: (value) => (client) => client.localAddress === value,
  ip: (value) => (client) => ipOf(client) === value,
  name: (value) => (client) => client.name === value,
  'lib-name': (value) => (client) => client.libraryName === value,
  'lib-ver': (value) => (client) => client.libraryVersion === value,
  flags: (value, _context, negated) =>
    checkLetters('flags', value, 'OSMPxbtRBdcuAUrNeTIE', negated) ??
    ((client) => includesAll(flagsOf(client), value)),
  capa: (value, _context, negated) =>
    checkLetters('capa', value, 'r', negated) ?? ((client) => includesAll(capabilitiesOf(client), value)),
  db(value, { node }, negated) {
    const index = parseInteger(value);
    const name = negated === '' ? 'DB' : negated;
    if (index === undefined) return error(`ERR ${name} is not an integer or out of range`);
    const last = node.databases.length - 1;
    if (index < 0 || index > last) return error(`ERR ${name} number should be between 0 and ${last}`);
    return (client) => client.db.index === index;
  },
  maxage(value) {
    const seconds = parsePositive('maxage', value);
    if (typeof seconds === 'string') return seconds;
    return (client, nowMs) => nowMs - client.createdAtMs >= seconds * 1000;
  },
  idle(value) {
    const seconds = parsePositive('idle', value);
    if (typeof seconds === 'string') return seconds;
    return (client, nowMs) => nowMs - client.lastInteractionMs >= seconds * 1000;
  },
};

const neverNegated: ReadonlySet<string> = new Set(['maxage', 'idle']);

/** Reads the ids from `first` on. Returns them, or an error reply. */
function parseIds({ node }: Context, argv: readonly string[], first: number): number[] | string {
  const takesOneId = !node.commands.has('valkey-8.1.0');
  const ids: number[] = [];
  for (let at = first; at < argv.length; at++) {
    const id = parseInteger(argv[at] as string);
    if (id === undefined) break;
    if (id < 1) return BAD_ID;
    ids.push(id);
    if (takesOneId) break;
  }
  if (ids.length > 0) return ids;
  return node.commands.answersAs('valkey-8.1.0') ? SYNTAX_ERROR : BAD_ID;
}

/** Parses the filters from the third word on. Returns an error reply if one is invalid. */
export function parseFilters(context: Context, argv: readonly string[]): ClientFilters | string {
  // The last one of repeated filters counts.
  const tests = new Map<string, ClientTest>();
  let skipsCaller: boolean | undefined;
  for (let at = 2; at < argv.length;) {
    const option = (argv[at] as string).toLowerCase();
    const value = argv[at + 1];
    if (value === undefined) return SYNTAX_ERROR;
    const negated = option.startsWith('not-') ? option.toUpperCase() : '';
    const name = negated === '' ? option : option.slice(4);
    let test: ClientTest | string | undefined;
    if (name === 'id') {
      const ids = parseIds(context, argv, at + 1);
      if (typeof ids === 'string') return ids;
      at += 1 + ids.length;
      test = ({ id }) => ids.includes(id);
    } else {
      at += 2;
      if (option === 'skipme') {
        const word = value.toLowerCase();
        if (word !== 'yes' && word !== 'no') return SYNTAX_ERROR;
        skipsCaller = word === 'yes';
        continue;
      }
      if (Object.hasOwn(filters, name) && !(negated !== '' && neverNegated.has(name)))
        test = filters[name]?.(value, context, negated);
    }
    if (test === undefined) return SYNTAX_ERROR;
    if (typeof test === 'string') return test;
    const chosen = test;
    tests.set(option, negated === '' ? chosen : (client, nowMs) => !chosen(client, nowMs));
  }
  return { tests: [...tests.values()], skipsCaller };
}
