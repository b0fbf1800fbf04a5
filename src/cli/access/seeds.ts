/** Finds the cluster that a command line means: by its addresses, a profile, TRIB_CLUSTER, or the local cluster. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { ifFailed } from '../../client/command.ts';
import { TribError } from '../../core/errors.ts';
import { foreign } from '../../core/secrets.ts';
import { say } from '../../core/text.ts';
import {
  type Address,
  chosenDatabase,
  databasesInUrl,
  type Endpoint,
  formatAddress,
  parseEndpoint,
  parseEndpoints,
  sameAddress,
  splitAddresses,
  takeEndpoint,
} from '../../protocol/text/addresses.ts';
import type { Profile } from '../profiles/parse.ts';
import { isProfileName, profileWord } from '../profiles/word.ts';
import { unlessWrong } from '../usage/usage-error.ts';

export interface NamedCluster {
  /** The first that answers is used. */
  readonly seeds: readonly Endpoint[];
  readonly profile?: Profile | undefined;
  /** Present if no argument names the cluster. */
  readonly origin?: 'TRIB_CLUSTER' | 'trib up' | undefined;
  /**
   * Present if TRIB_CLUSTER names a profile that lists none of the typed addresses. The session still uses
   * that profile if one of them is a member of its cluster.
   */
  readonly passedOver?: PassedOver | undefined;
  /** The operator has named the cluster with this word when asked. It stands for an argument. */
  readonly answer?: string;
}

/**
 * The cluster of the profile in TRIB_CLUSTER, and the typed addresses. These are used instead of the profile
 * unless one of them is a member of its cluster.
 */
export interface PassedOver {
  readonly cluster: NamedCluster & { readonly profile: Profile };
  readonly addresses: readonly Address[];
}

/** For commands that may do without a cluster. */
export const noCluster: NamedCluster = { seeds: [] };

export interface Fallbacks {
  /** Other arguments that name members of the cluster. */
  readonly nodes?: readonly (string | undefined)[];
  /** The command changes nothing, so it may try the local cluster. */
  readonly onlyReads?: boolean;
  /** If nothing else names a cluster, the operator is asked for one. */
  readonly asks?: boolean;
  /** The command also asks for the arguments after the cluster. */
  readonly asksForRest?: boolean;
}

/** Throws a TribError ("usage") if neither the words nor the fallbacks name a cluster. */
export async function clusterOf(words: readonly string[], fallbacks: Fallbacks = {}): Promise<NamedCluster> {
  const cluster = words.length > 0 ? await parseCluster(words) : await impliedCluster(fallbacks);
  if (cluster === undefined) throw noSeed();
  return cluster;
}

/** The cluster of `trib up --dir`. Throws a TribError if it does not run, or the words name another. */
export async function clusterIn(dir: string, words: readonly string[]): Promise<NamedCluster> {
  if (words.some((word) => word !== '@local'))
    throw new TribError('usage', '--dir names a cluster, and so does an argument; give one.');
  const profile = (await import('../profiles/local.ts')).localProfile(resolve(dir));
  return { seeds: profile.addresses, profile };
}

/**
 * Splits the arguments into the cluster and the rest, for commands that take `needed` more. A first argument that is
 * host:port is always the cluster: with an empty variable behind it, a script must not remove its seed.
 */
export async function takeCluster(
  words: readonly string[],
  needed: number,
  fallbacks: Fallbacks = {},
): Promise<{ readonly cluster: NamedCluster; readonly rest: readonly string[] }> {
  const [first = ''] = words;
  if (isProfileName(first) || splitAddresses(first).length > 1)
    return { cluster: await parseCluster([first]), rest: words.slice(1) };
  const taken = unlessWrong(() => takeEndpoint(words));
  if (taken === undefined || (taken.rest.length < needed && !first.includes(':'))) {
    const isMissing = words.length === 0 || (taken === undefined && words.length <= needed);
    // An answer is of no use to a command that then fails for lack of another argument.
    const isOfUse = fallbacks.asksForRest ? isMissing : words.length === needed;
    const cluster = await impliedCluster({ ...fallbacks, asks: fallbacks.asks === true && isOfUse });
    if (cluster !== undefined) return { cluster, rest: words };
    if (isMissing) throw noSeed();
  }
  const { endpoint, rest } = takeEndpoint(words);
  return { cluster: { seeds: [endpoint] }, rest };
}

/** Parses addresses, among which one @NAME may stand. Throws a TribError ("usage"). */
export async function parseCluster(words: readonly string[]): Promise<NamedCluster> {
  const parts = words.flatMap(splitAddresses);
  const [name, other] = new Set(parts.filter(isProfileName));
  if (name === undefined) {
    await refuseBareName(parts);
    return { seeds: parseEndpoints(words) };
  }
  if (other !== undefined)
    throw new TribError('usage', `${foreign(name)} and ${foreign(other)} are two clusters; give one.`);
  const profile = await findProfile(name.slice(1));
  const further = parseEndpoints(parts.filter((part) => part !== name));
  return {
    profile,
    seeds: [
      ...withTlsOf(further, profile.addresses),
      ...further.filter((one) => !isAmong(profile.addresses, one)),
    ],
  };
}

/** Throws a TribError ("usage") for the name of a profile without its @. */
async function refuseBareName([word = '', ...others]: readonly string[]): Promise<void> {
  if (others.length > 0 || !/^[a-z][\w.-]*$/i.test(word)) return;
  const profile = await findProfile(word).catch(ifFailed(undefined));
  if (profile !== undefined)
    throw new TribError('usage', `"${word}" is not an address of a node.`, {
      reason: 'invalid-address',
      node: word,
      hint: `Did you mean ${profileWord(word)}?`,
    });
}

export async function findProfile(name: string): Promise<Profile> {
  if (name === 'local') return (await import('../profiles/local.ts')).localProfile();
  return (await import('../profiles/file.ts')).readProfile(name);
}

/** The cluster of a command line without an address, if there is one. */
export async function impliedCluster({
  nodes = [],
  onlyReads = false,
  asks = false,
}: Fallbacks = {}): Promise<NamedCluster | undefined> {
  const names = nodes.flatMap((word) => word ?? []);
  const endpointsOf = (some: readonly string[]) =>
    some.flatMap((word) => unlessWrong(() => parseEndpoint(word)) ?? []);
  const addresses = endpointsOf(names.filter((word) => /[^:]:\d/.test(word)));
  const ofEnvironment = await clusterOfEnvironment();
  // The credentials of TRIB_CLUSTER go only to addresses that it lists, and to members of its cluster.
  if (addresses.length > 0 && !addresses.some((one) => isAmong(ofEnvironment?.seeds ?? [], one)))
    return { seeds: addresses, passedOver: ofEnvironment && passedOverFor(addresses, ofEnvironment) };
  if (ofEnvironment !== undefined)
    return { ...ofEnvironment, seeds: withTlsOf(addresses, ofEnvironment.seeds) };
  const ports = endpointsOf(names);
  if (!onlyReads && ports.length === 0) return asks ? askedCluster() : undefined;
  const profile = (await import('../profiles/local.ts')).findLocalProfile();
  const isMeant = ports.length === 0 || ports.some((one) => isAmong(profile?.addresses ?? [], one));
  if (profile !== undefined && isMeant) return { seeds: profile.addresses, profile, origin: 'trib up' };
  return ports.length === 0 ? undefined : { seeds: ports };
}

function passedOverFor(addresses: readonly Endpoint[], cluster: NamedCluster): PassedOver | undefined {
  const { profile } = cluster;
  if (profile === undefined) return undefined;
  // If a typed address uses rediss://, the seeds use TLS too, so that no password is sent in clear text.
  const isSecure = addresses.some(({ tls }) => tls);
  const seeds = cluster.seeds.map((seed) => ({ ...seed, tls: seed.tls || isSecure }));
  return { cluster: { ...cluster, profile, seeds }, addresses };
}

async function askedCluster(): Promise<NamedCluster> {
  const { askForCluster } = await import('../questions/choose-cluster.ts');
  const answer = await askForCluster((word) => parseCluster([word]));
  return { ...(await parseCluster([answer])), answer };
}

async function clusterOfEnvironment(): Promise<NamedCluster | undefined> {
  const text = process.env['TRIB_CLUSTER']?.trim();
  if (!text) return undefined;
  try {
    return { ...(await parseCluster([text])), origin: 'TRIB_CLUSTER' };
  } catch (cause) {
    if (!(cause instanceof TribError)) throw cause;
    throw new TribError(cause.code, say`TRIB_CLUSTER: ${cause.text}`, cause.asCause);
  }
}

/** A seed that is named again with rediss:// gets TLS. */
function withTlsOf(named: readonly Endpoint[], seeds: readonly Endpoint[]): Endpoint[] {
  const secure = named.filter(({ tls }) => tls);
  return seeds.map((seed) => (isAmong(secure, seed) ? { ...seed, tls: true } : seed));
}

function isAmong(addresses: readonly Endpoint[], address: Endpoint): boolean {
  return addresses.some((one) => sameAddress(one, address));
}

function noSeed(): TribError {
  return new TribError('usage', 'Missing HOST:PORT, a node of the cluster.', {
    hint: `Give an address, the ${profileWord('NAME')} of a profile, or ${profileWord('local')} for the cluster of trib up; or set TRIB_CLUSTER.`,
  });
}

/** For commands that take their addresses from a file: the profile of an argument. */
export async function takeProfile(
  words: readonly string[],
): Promise<{ readonly cluster: NamedCluster; readonly rest: readonly string[] }> {
  // The name of a file may begin with @ too.
  const isFile = (word: string): boolean =>
    /\.(?:ya?ml|json)$/i.test(word) || (words.length === 1 && existsSync(word));
  const names = words.filter((word) => isProfileName(word) && !isFile(word));
  return { cluster: await parseCluster(names), rest: words.filter((word) => !names.includes(word)) };
}

/** The profile for the nodes of a topology file: that of an argument, or of TRIB_CLUSTER if it lists one of them. */
export async function clusterOfFile(
  named: NamedCluster,
  nodes: readonly { readonly address: Address }[],
): Promise<NamedCluster> {
  if (named.profile !== undefined) return named;
  const implied = await impliedCluster({ nodes: nodes.map(({ address }) => formatAddress(address)) });
  return implied?.profile === undefined ? { seeds: [], passedOver: implied?.passedOver } : implied;
}

/** The database of the cluster's profile, or of the URLs in `words` or else in TRIB_CLUSTER. Throws a TribError ("usage"). */
export function databaseNamedBy(
  { profile, answer }: NamedCluster,
  words: readonly string[],
  given?: number,
): number | undefined {
  // As any flag beside a profile, `given` overrides it.
  return chosenDatabase(
    words.length > 0 ? words : [answer ?? process.env['TRIB_CLUSTER'] ?? ''],
    given ?? profile?.database,
  );
}

/** True if a URL of the cluster or in `from` names database 0. The database of a profile does not count. */
export function namesDatabaseZero(cluster: NamedCluster, words: readonly string[], from = ''): boolean {
  const ofTarget = databaseNamedBy({ ...cluster, profile: undefined }, words);
  return ofTarget === 0 || splitAddresses(from).flatMap(databasesInUrl).includes(0);
}

/** Throws a TribError ("usage") if a copy from this source would take another database than its profile names. */
export function requireFromDb({ profile }: NamedCluster, fromDb: number | undefined): void {
  if (profile?.database !== undefined && fromDb === undefined)
    throw new TribError(
      'usage',
      `The profile of the source names database ${profile.database}: add --from-db ${profile.database}.`,
    );
}
