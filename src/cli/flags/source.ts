/** Connection flags of the source of an import or a sync. Plans do not contain them. */

import { boolean, string } from '@oclif/core/flags';
import { SOURCE_PASSWORD } from '../../core/password-variables.ts';
import { type FlagsOf, inGroup } from './shared.ts';

export type SourceFlags = Partial<FlagsOf<typeof sourceFlags & typeof sourceTlsFlags>>;

export const sourceFlags = inGroup('SOURCE', {
  'from-user': string({ summary: 'ACL user for the source.', helpValue: 'NAME' }),
  'from-pass': string({
    summary: `Password for the source; safer in ${SOURCE_PASSWORD}.`,
    helpValue: 'PASSWORD',
  }),
  'from-pass-command': string({
    summary: 'Shell command that prints the password of the source.',
    helpValue: 'COMMAND',
  }),
  'from-askpass': boolean({ summary: 'Prompt for the password of the source.' }),
  'from-proxy': string({
    summary: 'SOCKS5 proxy for the source; --proxy does not apply to it.',
    helpValue: 'URL',
  }),
});

export const sourceTlsFlags = inGroup('SOURCE', {
  'from-tls': boolean({ summary: 'Connect to the source with TLS, as a rediss:// address does.' }),
  'from-cacert': string({ summary: 'CA certificate to verify the source with.', helpValue: 'FILE' }),
  'from-cert': string({ summary: 'Client certificate for the source.', helpValue: 'FILE' }),
  'from-key': string({ summary: 'Private key of that certificate.', helpValue: 'FILE' }),
  'from-sni': string({ summary: 'Server name to request from the source (SNI).', helpValue: 'NAME' }),
  'from-verify-name': boolean({
    summary: 'Refuse a certificate for another name; the default without --from-cacert or --from-insecure.',
    allowNo: true,
  }),
  'from-insecure': boolean({ summary: 'Accept any certificate of the source.' }),
});
