/** Flags of `trib sync` and `trib verify`: which keys they cover, and how they reach their source. */

import { boolean, string } from '@oclif/core/flags';
import type { TlsSettings } from '../client/tls.ts';
import { TribError } from '../core/errors.ts';
import { type Endpoint, parseEndpoints } from '../protocol/text/addresses.ts';
import type { FlagsOf } from './flags.ts';
import { type DatabaseFlags, selectionFlags, selectionOf } from './selection-flags.ts';
import { sourceFlags } from './source-flags.ts';
import { type TlsFlags, tlsOf, tlsWords } from './tls-flags.ts';

type SyncFlags = FlagsOf<typeof syncFlags> & DatabaseFlags;

const helpGroup = 'SOURCE';

export const syncFlags = {
  ...selectionFlags,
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
export function scopeOf(flags: SyncFlags) {
  return { ...selectionOf(flags), functions: flags.functions };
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
