/** Flags of `trib sync` and `trib verify`: which keys they cover, and how they reach their source. */
import { boolean, string } from '@oclif/core/flags';
import type { TlsSettings } from '../client/tls.ts';
import { TribError } from '../core/errors.ts';
import { type Endpoint, parseEndpoints } from '../protocol/text/addresses.ts';
import { sourceFlags } from './source-flags.ts';
import { type TlsFlags, tlsOf, tlsWords } from './tls-flags.ts';

/** Values of `syncFlags`, and of --from. */
export interface SyncFlags {
  readonly from?: string | undefined;
  readonly 'from-master'?: string | undefined;
  readonly match?: string | undefined;
  readonly 'only-db0': boolean;
  readonly functions: boolean;
  readonly 'from-tls': boolean;
  readonly 'from-cacert'?: string | undefined;
  readonly 'from-cert'?: string | undefined;
  readonly 'from-key'?: string | undefined;
  readonly 'from-sni'?: string | undefined;
  readonly 'from-insecure': boolean;
}

const helpGroup = 'SOURCE';

export const syncFlags = {
  match: string({ summary: 'Only the keys that match this pattern, as for SCAN.', helpValue: 'PATTERN' }),
  'only-db0': boolean({ summary: 'Only the keys of database 0.' }),
  functions: boolean({ summary: 'Include function libraries.', default: true, allowNo: true }),
  'from-master': string({
    summary: 'Name of the master, if --from is a Sentinel that watches several.',
    helpGroup,
    helpValue: 'NAME',
  }),
  ...sourceFlags,
  'from-tls': boolean({ summary: 'Connect to the source with TLS, as a rediss:// address does.', helpGroup }),
  'from-cacert': string({
    summary: 'CA certificate to verify the source with.',
    helpGroup,
    helpValue: 'FILE',
  }),
  'from-cert': string({ summary: 'Client certificate for the source.', helpGroup, helpValue: 'FILE' }),
  'from-key': string({ summary: 'Private key of that certificate.', helpGroup, helpValue: 'FILE' }),
  'from-sni': string({
    summary: 'Server name to request from the source (SNI).',
    helpGroup,
    helpValue: 'NAME',
  }),
  'from-insecure': boolean({ summary: 'Accept any certificate of the source.', helpGroup }),
};

/** Throws a TribError ("usage"). */
export function scopeOf({ match, functions, 'only-db0': onlyDb0 }: SyncFlags) {
  // An unset variable in a script must not select nothing, and succeed.
  if (match === '') throw new TribError('usage', '--match needs a pattern, such as "user:*".');
  return { match, onlyDb0, functions };
}

export interface GivenSource {
  readonly source: readonly Endpoint[];
  readonly fromMaster: string | undefined;
  readonly sourceTls: TlsSettings | false;
  /** The TLS flags, for a command line. */
  readonly tlsWords: readonly string[];
}

/** Throws a TribError ("usage"). */
export async function sourceOf(flags: SyncFlags): Promise<GivenSource> {
  if (!flags.from) throw new TribError('usage', 'Missing --from HOST:PORT, a node of the source.');
  const source = parseEndpoints([flags.from]);
  // The URL of an application often names its database, and ignoring that would select other keys.
  const [, database] = /:\/\/[^/]*\/([1-9]\d*)(?:[?,\s]|$)/.exec(flags.from) ?? [];
  if (database !== undefined)
    throw new TribError('usage', `--from cannot select database ${database}: keys keep their database.`, {
      hint: `Leave out /${database}. To choose keys, use --match.`,
    });
  const byUrl = source.some(({ tls }) => tls);
  const own: TlsFlags = {
    tls: flags['from-tls'],
    cacert: flags['from-cacert'],
    cert: flags['from-cert'],
    key: flags['from-key'],
    sni: flags['from-sni'],
    insecure: flags['from-insecure'],
  };
  const sourceTls = (await tlsOf(own, byUrl, '--from-')) ?? false;
  return { source, fromMaster: flags['from-master'], sourceTls, tlsWords: tlsWords(own, byUrl, '--from-') };
}
