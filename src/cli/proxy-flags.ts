/** Parses --proxy and --from-proxy. */
import type { SocksProxy } from '../client/proxy.ts';
import { TribError } from '../core/errors.ts';
import { parseEndpoint } from '../protocol/text/addresses.ts';

/** Throws a TribError ("usage") that does not repeat the value, which may contain a password. */
export function proxyOf(flag: string, text: string | undefined): SocksProxy | undefined {
  if (text === undefined) return undefined;
  const [, login, place] = /^socks5h?:\/\/([^:@]+:.*@)?([^@/]+:\d+)\/?$/i.exec(text.trim()) ?? [];
  try {
    if (place !== undefined) {
      const { host, port, credentials } = parseEndpoint(`redis://${login ?? ''}${place}`);
      return { host, port, ...credentials };
    }
  } catch (error) {
    // Reported below.
    if (!(error instanceof TribError)) throw error;
  }
  throw new TribError(
    'usage',
    `${flag} takes socks5://HOST:PORT, such as socks5://127.0.0.1:1080 for ssh -D 1080.`,
  );
}
