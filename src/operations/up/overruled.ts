/** Decides which lines of a configuration file give way to the flags of `trib up`, and to its ports, addresses and folders. */

import type { Directive, Directives } from '../../local/directives.ts';
import { lastValue } from '../../local/directives.ts';
import type { Listening } from '../../local/listening.ts';
import { announcedName } from '../../local/listening.ts';
import { canonicalName } from '../../protocol/text/directives.ts';

export interface Overruling extends Listening {
  readonly keep: boolean;
  readonly sentinel?: boolean | undefined;
  readonly tls?: boolean | undefined;
  /** The password of the nodes. */
  readonly password?: string | undefined;
  /** Its user. Undefined: the default user. */
  readonly username?: string | undefined;
  /** Names of the flags that were given, as opposed to defaults. */
  readonly insisted?: ReadonlySet<string>;
}

const places = /^(?:port|cluster-port|.*-announce-(?:ip|.*port)|bind|replicaof)$/;

/** `all` has the directives of all files and flags. */
export function isOverruled([given, value]: Directive, all: Directives, by: Overruling): boolean {
  const name = canonicalName(given);
  const has = (wanted: string): boolean => all.some(([other]) => canonicalName(other) === wanted);
  const isOff = /^(?:no|0|)$/i.test(value);
  switch (name) {
    case 'dir':
      return !isCurrentFolder(value);
    case 'logfile':
      return value !== '';
    case 'appendonly':
      return by.keep && isOff;
    case 'cluster-enabled':
      return isOff !== Boolean(by.sentinel);
    case 'sentinel':
      return Boolean(by.sentinel);
    case 'cluster-node-timeout':
      return Boolean(by.insisted?.has('node-timeout'));
    case 'cluster-announce-hostname':
      return announcedName(by) !== undefined;
    // Without a name, nodes would redirect clients to "?".
    case 'cluster-preferred-endpoint-type':
      return (
        announcedName(by) !== undefined ||
        (/^hostname$/i.test(value) && !lastValue(all, 'cluster-announce-hostname'))
      );
    case 'user':
      return value === 'default' && (by.username ?? value) !== value;
    case 'requirepass':
      return value !== (by.password ?? '');
    case 'masterauth':
      return value !== (by.password ?? '') && !has('masteruser');
    case 'tls-port':
    case 'tls-cluster':
    case 'tls-replication':
    case 'tls-cert-file':
    case 'tls-key-file':
    case 'tls-ca-cert-file':
      return Boolean(by.tls) || isOff;
    // Peers would refuse this certificate without the CA of the file.
    case 'tls-client-cert-file':
    case 'tls-client-key-file':
      return has('tls-ca-cert-file') && !by.insisted?.has('cacert');
    default:
      return places.test(name);
  }
}

export function isCurrentFolder(path: string): boolean {
  return /^\.\/?$/.test(path);
}
