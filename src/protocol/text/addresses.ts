/**
 * Parses and formats the addresses of nodes: `host:port`, `[ipv6]:port`, `host port`, `:port` and `port` (on this
 * machine), redis:// and rediss:// URLs. Does not resolve names. Ignores spaces, line ends and byte-order marks
 * around an address, which occur in lists that were saved to a file.
 * Source: redis-cli's parseClusterNodeAddress; the redis URI scheme of IANA.
 */

import { compareTexts } from '../../core/compare-texts.ts';
import { TribError } from '../../core/errors.ts';
import { foreign } from '../../core/secrets.ts';
import { shortId } from '../../core/short-id.ts';
import type { Mention } from '../../core/text.ts';

/** The client address of a node. IPv6 hosts have no brackets. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Credentials {
  /** Undefined: the default user. */
  readonly username?: string | undefined;
  readonly password: string;
  /** Called when a server has refused a password. Returns true if `password` is another one now. */
  readonly renew?: ((refused: string) => Promise<boolean>) | undefined;
}

/** An address with the additional parts of a redis:// URL. */
export interface Endpoint extends Address {
  readonly credentials: Credentials | undefined;
  /** True for rediss://: use TLS. */
  readonly tls: boolean;
}

const thisMachine = '127.0.0.1';

/** Valkey's tools also use valkey:// and valkeys://. */
const secureSchemes = ['rediss:', 'valkeys:'];
const schemes = ['redis:', 'valkey:', ...secureSchemes];

/**
 * Matches one address in a list that is separated by spaces and commas. The password of a URL may contain them. \s
 * includes the byte-order mark, but not the zero width space.
 */
const addressInText = /(?:[a-z][a-z0-9+.-]*:\/\/(?:[^@/\r\n]*@)?)?[^\s,\u200b]+/gi;

/** Formats `host:port`, with brackets around IPv6. */
export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Names a node in a text, where a terminal can show its short name. The words are its address, or its short ID if the cluster
 * has lost the address. A string is one of these two already.
 */
export function mention(
  node: string | Address | { readonly id?: string; readonly address: Address },
): Mention {
  if (typeof node === 'string') return { of: 'node', words: node };
  if (!('address' in node)) return mention(formatAddress(node));
  const { id, address } = node;
  return mention(id && (address.host === '' || address.port <= 0) ? shortId(id) : address);
}

export function sameAddress(a: Address, b: Address): boolean {
  return a.port === b.port && a.host === b.host;
}

/** Sorts by host, then by port. */
export function byAddress(a: { readonly address: Address }, b: { readonly address: Address }): number {
  return compareTexts(a.address.host, b.address.host) || a.address.port - b.address.port;
}

/** True for 127.0.0.0/8, ::1 and localhost. */
export function isLoopback(host: string): boolean {
  return /^(127\.[\d.]+|::1|localhost)$/i.test(host);
}

/** Splits an argument into addresses. An argument without any is returned as it is, so that the error can quote it. */
export function splitAddresses(word: string): readonly string[] {
  return word.match(addressInText) ?? [word];
}

/** Throws a TribError ("usage") that quotes the argument without its password. */
export function parseEndpoint(text: string): Endpoint {
  const word = withoutBlanks(text);
  if (/^[a-z][a-z0-9+.-]*:\/\//i.test(word)) return parseUrl(word);
  return { ...parseAddress(word), credentials: undefined, tls: false };
}

export class NotAnAddress extends TribError {
  readonly word: string;

  constructor(word: string) {
    super('usage', `"${word}" is not an address of a node.`, {
      reason: 'invalid-address',
      node: word,
      hint: 'Write host:port, for instance 127.0.0.1:7000 or [::1]:7000.',
    });
    this.word = word;
  }
}

/** Throws a TribError ("usage") that quotes the argument. */
export function parseAddress(word: string): Address {
  // Accept host:port@busport, which is copied from CLUSTER NODES.
  const text = withoutBlanks(word).replace(/@\d+$/, '');
  const match = /^(?:\[([^\]]+)\]:|(.*):)?(\d+)$/.exec(text);
  const host = match?.[1] ?? match?.[2] ?? '';
  const port = Number(match?.[3] ?? Number.NaN);
  if (match === null || !isHost(host) || !isPort(port))
    throw new NotAnAddress(withoutSecrets(withoutBlanks(word)));
  return { host: host === '' ? thisMachine : host, port };
}

/**
 * Parses the addresses of a command line. An argument can contain several, separated by spaces, line ends or commas;
 * a host and its port can be two arguments. Throws a TribError ("usage").
 */
export function parseEndpoints(words: readonly string[]): Endpoint[] {
  const endpoints: Endpoint[] = [];
  for (let rest: readonly string[] = words.flatMap(splitAddresses); rest.length > 0;) {
    const taken = takeEndpoint(rest);
    endpoints.push(taken.endpoint);
    rest = taken.rest;
  }
  return endpoints;
}

/** Parses the first address, which takes one or two arguments. Throws a TribError ("usage"). */
export function takeEndpoint(words: readonly string[]): {
  readonly endpoint: Endpoint;
  readonly rest: readonly string[];
} {
  const [first = '', ...others] = words;
  const [word = '', next, ...further] = [...splitAddresses(first), ...others];
  const port = next === undefined ? '' : withoutBlanks(next);
  // A lone number is a port on this machine, so only a host without a port takes the next argument.
  if (/^\d+$/.test(port) && isBareHost(word)) {
    const address = parseAddress(`${bracketed(word)}:${port}`);
    return { endpoint: { ...address, credentials: undefined, tls: false }, rest: further };
  }
  return { endpoint: parseEndpoint(word), rest: next === undefined ? [] : [next, ...further] };
}

function isBareHost(word: string): boolean {
  return !/^\d+$/.test(word) && (!word.includes(':') || isBareIpv6(word));
}

/** True for "::1", false for "host:7000": at least two colons, and no brackets. */
function isBareIpv6(word: string): boolean {
  return !word.includes('[') && !word.includes('/') && word.split(':').length > 2;
}

function bracketed(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}

/**
 * Rejects separators, quotes, stars, path characters, and the replacement character of undecodable bytes (a list in UTF-16).
 * A colon is only allowed in IPv6 addresses.
 */
function isHost(host: string): boolean {
  if (host.includes(':')) return /^[\da-f:.]+(?:%[\w.-]+)?$/i.test(host) && isBareIpv6(host);
  return !/[\s\ufffd*/@,;=|\\"'`<>()[\]{}]/.test(host);
}

function withoutBlanks(word: string): string {
  return word.replace(/^[\s\u200b]+|[\s\u200b]+$/g, '');
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port <= 65535;
}

function parseUrl(word: string): Endpoint {
  if (!URL.canParse(word)) throw new TribError('usage', `"${withoutSecrets(word)}" is not a redis:// URL.`);
  const url = new URL(word);
  if (!schemes.includes(url.protocol)) {
    throw new TribError('usage', `Addresses that start with ${url.protocol}// are not supported.`, {
      hint: 'Write host:port, or redis://[[user]:password@]host[:port], or rediss:// for TLS.',
    });
  }
  const password = decode(url.password);
  const username = decode(url.username);
  return {
    host: url.hostname === '' ? thisMachine : url.hostname.replace(/^\[(.*)\]$/, '$1'),
    port: url.port === '' ? 6379 : Number(url.port),
    tls: secureSchemes.includes(url.protocol),
    // Like redis-cli: a single word before the @ is the password.
    credentials:
      password !== ''
        ? { username: username === '' ? undefined : username, password }
        : username === ''
          ? undefined
          : { username: undefined, password: username },
  };
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    if (!(error instanceof URIError)) throw error;
    return text;
  }
}

/** Removes a possible password, which is the text before an @, from an argument for an error message. */
function withoutSecrets(word: string): string {
  return foreign(word).replace(/^([a-z][a-z0-9+.-]*:\/\/)?.*@(?!\d+$)/is, '$1***@');
}

/**
 * Returns the databases that a URL names. Clients read the number from the parameter db or database, or from
 * the path, which may also contain a master's name or a namespace.
 */
export function databasesInUrl(word: string): number[] {
  if (!word.includes('://') || !URL.canParse(word)) return [];
  const { pathname, searchParams } = new URL(word);
  const isNumber = (text: string): boolean => /^\d+$/.test(text);
  const ofPath = pathname.split('/').find(isNumber) ?? '';
  return [ofPath, ...searchParams.getAll('db'), ...searchParams.getAll('database')]
    .filter(isNumber)
    .map(Number);
}

/** The database that the user has named, in URLs or as `given`. Throws a TribError ("usage") if they disagree. */
export function chosenDatabase(words: readonly string[], given: number | undefined): number | undefined {
  const named = words.flatMap(splitAddresses).flatMap(databasesInUrl);
  const [database, other] = new Set(given === undefined ? named : [given, ...named]);
  if (other !== undefined)
    throw new TribError('usage', `The databases ${database} and ${other} are both named: choose one.`);
  return database;
}
