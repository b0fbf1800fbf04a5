/** Opens the connections of an operation. */

import { CertificateNames } from '../client/certificate-names.ts';
import type { Directory } from '../client/directory.ts';
import { type ClientOptions, defaultClientOptions } from '../client/options.ts';
import { ClientPool } from '../client/pool.ts';
import { systemClock } from '../core/clock.ts';
import type { OperationOptions, SeededOptions } from './options.ts';

/** `defaults` apply unless the options override them. The caller closes the pool. */
export function openPool(
  options: OperationOptions,
  defaults: Partial<ClientOptions> = {},
  directory?: Directory,
): ClientPool {
  const { credentials, tls, client, copySetup, clock = systemClock } = options;
  const names = new CertificateNames();
  names.noteGiven((options as Partial<SeededOptions>).seeds ?? []);
  return new ClientPool(
    {
      ...defaultClientOptions,
      createsUsers: copySetup === true,
      names,
      ...defaults,
      ...client,
      credentials,
      tls,
    },
    clock,
    directory,
  );
}

/** For work that needs connections, but no events. */
export async function withPool<T>(
  options: OperationOptions,
  work: (pool: ClientPool) => Promise<T>,
): Promise<T> {
  using pool = openPool(options);
  return await work(pool);
}
