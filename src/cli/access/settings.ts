/** Defines the settings that flags and profiles share, by the names of the flags. They contain no password. */

import type { SocksProxy } from '../../client/proxy.ts';
import { TribError } from '../../core/errors.ts';
import type { Flag } from '../../core/text.ts';
import { formatAddress, parseEndpoint } from '../../protocol/text/addresses.ts';
import { unlessWrong } from '../usage/usage-error.ts';

type Values = { seconds: number; text: string; path: string; switch: boolean };

export type Settings = {
  readonly [Name in keyof typeof table]?: Values[(typeof table)[Name]['kind']] | undefined;
};

/** In the order of a command line. `source`: there is a flag --from-NAME. `redisCli`: redis-cli has the same flag. */
const table = {
  'connect-timeout': { kind: 'seconds', source: false, redisCli: false },
  proxy: { kind: 'text', source: true, redisCli: false },
  user: { kind: 'text', source: true, redisCli: true },
  'pass-command': { kind: 'text', source: true, redisCli: false },
  tls: { kind: 'switch', source: true, redisCli: true },
  insecure: { kind: 'switch', source: true, redisCli: true },
  cacert: { kind: 'path', source: true, redisCli: true },
  cacertdir: { kind: 'path', source: false, redisCli: true },
  cert: { kind: 'path', source: true, redisCli: true },
  key: { kind: 'path', source: true, redisCli: true },
  sni: { kind: 'text', source: true, redisCli: true },
  'verify-name': { kind: 'switch', source: true, redisCli: false },
  'tls-expected-peer-name': { kind: 'text', source: false, redisCli: true },
  'tls-ciphers': { kind: 'text', source: false, redisCli: true },
  'tls-ciphersuites': { kind: 'text', source: false, redisCli: true },
  'tls-groups': { kind: 'text', source: false, redisCli: true },
  zones: { kind: 'path', source: false, redisCli: false },
  'separate-volumes': { kind: 'switch', source: false, redisCli: false },
} as const;

export const settingNames = Object.keys(table) as (keyof Settings)[];

export function kindOfSetting(name: keyof Settings): keyof Values {
  return table[name].kind;
}

/** The settings among flags, without those that are not given. */
export function settingsIn(flags: object, prefix: '' | 'from-' = ''): Settings {
  const entries = settingNames.map((name) => [name, Reflect.get(flags, prefix + name)]);
  return Object.fromEntries(entries.filter(([name, value]) => isGiven(name, value)));
}

/** True if the setting was given. A switch that is false counts as given only if its default can be true. */
function isGiven(name: keyof Settings, value: unknown): boolean {
  return value !== undefined && (value !== false || name === 'verify-name');
}

/** The settings as flags of trib, of its source, or of redis-cli. The login of a proxy is left out. */
export function settingFlags(settings: Settings, of: 'cluster' | 'source' | 'redisCli'): Flag[] {
  return settingNames.flatMap((name) => {
    const proxy = name === 'proxy' ? proxyOf('--proxy', settings.proxy) : undefined;
    const value = proxy === undefined ? settings[name] : `socks5://${formatAddress(proxy)}`;
    if (!isGiven(name, value) || (of !== 'cluster' && !table[name][of])) return [];
    const flag = `--${value === false ? 'no-' : ''}${of === 'source' ? 'from-' : ''}${name}`;
    return typeof value === 'boolean' ? { name: flag } : { name: flag, value: String(value) };
  });
}

/** Parses the setting `proxy`. Throws a TribError ("usage") that does not repeat the value, which may contain a password. */
export function proxyOf(flag: string, text: string | undefined): SocksProxy | undefined {
  if (text === undefined) return undefined;
  const [, login, place] = /^socks5h?:\/\/([^:@]+:.*@)?([^@/]+:\d+)\/?$/i.exec(text.trim()) ?? [];
  const endpoint = place && unlessWrong(() => parseEndpoint(`redis://${login ?? ''}${place}`));
  if (endpoint) return { host: endpoint.host, port: endpoint.port, ...endpoint.credentials };
  throw new TribError(
    'usage',
    `${flag} takes socks5://HOST:PORT, such as socks5://127.0.0.1:1080 for ssh -D 1080.`,
  );
}
