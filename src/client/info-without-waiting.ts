/** Queries INFO for a caller with a wait of its own, whose deadline the client's wait for a load would overrun. */
import type { InfoFields } from '../protocol/text/info.ts';
import { NotNow } from './command.ts';
import type { NodeClient, RequestOptions } from './node-client.ts';

/** A server that loads gives its default sections. Throws a TribError. */
export function infoWithoutWaiting(
  client: NodeClient,
  section?: string,
  options?: RequestOptions,
): Promise<InfoFields> {
  return client
    .info(section, { ...options, waitMs: 0 })
    .catch((error: unknown) =>
      error instanceof NotNow && error.state === 'loading'
        ? client.infoWhileLoading()
        : Promise.reject(error),
    );
}
