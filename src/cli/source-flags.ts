/** Flags for the credentials and the proxy of the source of an import or a sync. Plans do not contain them. */

import { boolean, string } from '@oclif/core/flags';
import type { Credentials, Endpoint } from '../protocol/text/addresses.ts';
import { SOURCE_PASSWORD, sourcePasswordOf } from './environment.ts';
import type { FlagsOf } from './flags.ts';

export type SourceFlags = Partial<FlagsOf<typeof sourceFlags>>;

export const sourceFlags = {
  'from-user': string({
    summary: 'ACL user for the source.',
    helpGroup: 'SOURCE',
    helpValue: 'NAME',
  }),
  'from-pass': string({
    summary: `Password for the source; safer in ${SOURCE_PASSWORD}.`,
    helpGroup: 'SOURCE',
    helpValue: 'PASSWORD',
  }),
  'from-askpass': boolean({ summary: 'Prompt for the password of the source.', helpGroup: 'SOURCE' }),
  'from-proxy': string({
    summary: 'SOCKS5 proxy for the source; --proxy does not apply to it.',
    helpGroup: 'SOURCE',
    helpValue: 'URL',
  }),
};

/** Precedence: --from-askpass, --from-pass, the address, the environment. Throws a TribError ("usage"). */
export async function sourceCredentialsOf(
  flags: SourceFlags,
  source?: Endpoint,
): Promise<Credentials | undefined> {
  const username = flags['from-user'];
  if (flags['from-askpass']) {
    const { askPassword } = await import('./ask-password.ts');
    return {
      username,
      password: await askPassword('Please input import source node password:', '--from-askpass'),
    };
  }
  const given = flags['from-pass'];
  if (given !== undefined && given !== '') return { username, password: given };
  if (source?.credentials !== undefined) return source.credentials;
  const password = sourcePasswordOf(process.env);
  return password === undefined ? undefined : { username, password };
}
