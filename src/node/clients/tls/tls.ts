/**
 * Configures TLS for a node and opens connections to other nodes. If a changed directive is invalid, all old settings
 * stay. Open connections keep theirs.
 * Source: Redis tls.c tlsConfigure; config.c applyTlsCfg, applyTLSPort.
 */

import { isIP, type Socket } from 'node:net';
import { openTlsSocket } from '../../../client/tls.ts';
import { systemNetwork } from '../../../core/network.ts';
import type { Log } from '../../config/log.ts';
import type { ConfigStore } from '../../config/store.ts';
import type { Wire } from '../connections/wire.ts';
import type { TlsAcceptorOptions } from './acceptor.ts';
import { TlsAcceptor } from './acceptor.ts';
import { readMaterial, TlsConfigError, type TlsMaterial } from './material.ts';

/** 'cluster': the bus and MIGRATE. */
export type DialPurpose = 'cluster' | 'replication';

export interface DialTarget {
  readonly host: string;
  readonly port: number;
  /** Local address to connect from; ignored unless it is an IP. */
  readonly from?: string;
}

export interface Dialled {
  readonly socket: Socket;
  readonly isTls: boolean;
  /** The event after which the socket is usable. */
  readonly readyEvent: 'connect' | 'secureConnect';
}

/** Directives that require reading the files again. tls-auth-clients is not one: it is read for each connection. */
const directives = [
  'tls-cluster',
  'tls-replication',
  'tls-session-caching',
  'tls-session-cache-timeout',
  'tls-prefer-server-ciphers',
  'tls-cert-file',
  'tls-key-file',
  'tls-key-file-pass',
  'tls-client-cert-file',
  'tls-client-key-file',
  'tls-client-key-file-pass',
  'tls-dh-params-file',
  'tls-ca-cert-file',
  'tls-ca-cert-dir',
  'tls-protocols',
  'tls-ciphers',
  'tls-ciphersuites',
];

const REFUSAL = 'Unable to update TLS configuration. Check server logs.';

export class Tls {
  readonly #config: ConfigStore;
  readonly #log: Log;
  readonly #wire: Wire;
  #material: TlsMaterial | undefined;

  constructor(config: ConfigStore, log: Log, wire: Wire) {
    this.#config = config;
    this.#log = log;
    this.#wire = wire;
    const apply = (): string | undefined => (this.configure() ? undefined : REFUSAL);
    for (const name of directives) config.onApply(name, apply);
    // A new port can use the loaded certificates.
    config.onApply('tls-port', () => (this.#material === undefined ? apply() : undefined));
  }

  /** Reads the configured files. Returns false if one is invalid: the reason is logged and the old settings stay. */
  configure(): boolean {
    const config = this.#config;
    if (config.number('tls-port') === 0 && !config.flag('tls-cluster') && !config.flag('tls-replication'))
      return true;
    try {
      this.#material = readMaterial(config);
      return true;
    } catch (error) {
      if (!(error instanceof TlsConfigError)) throw error;
      this.#log('warning', error.message);
      return false;
    }
  }

  /** Connects to another node, with TLS if tls-cluster or tls-replication is set. */
  dial(purpose: DialPurpose, { host, port, from = '' }: DialTarget): Dialled {
    const target = { host, port, noDelay: true, ...(isIP(from) !== 0 && { localAddress: from }) };
    if (!this.#config.flag(`tls-${purpose}`))
      return {
        socket: this.#wire.connect(port, () => systemNetwork.connect(target)),
        isTls: false,
        readyEvent: 'connect',
      };
    const material = this.#material;
    // The node rejected the TLS configuration but keeps running.
    if (material === undefined) throw new Error(`tls-${purpose} is enabled, but TLS is not configured`);
    const socket = this.#wire.connect(port, () => openTlsSocket(target, material.client));
    return { socket, isTls: true, readyEvent: 'secureConnect' };
  }

  /** Accepts TLS connections of one kind. */
  acceptor(options: TlsAcceptorOptions): TlsAcceptor {
    const secured: TlsAcceptorOptions['secured'] = (socket) => {
      this.#wire.accepted(socket);
      options.secured(socket);
    };
    return new TlsAcceptor({ ...options, secured }, () => this.#material);
  }
}
