/** Opens tunnels through a SOCKS5 proxy, such as `ssh -D`. The proxy resolves host names. */

import type { Socket } from 'node:net';
import type { Remedy } from '../core/advice.ts';
import { messageOf, TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { ConnectionLost } from './command.ts';

export interface SocksProxy extends Address {
  readonly username?: string | undefined;
  readonly password?: string | undefined;
}

/** Asks the proxy at the other end of `socket` to connect it to `address`. Throws a TribError. */
export async function openTunnel(
  socket: Socket,
  proxy: SocksProxy,
  address: Address,
  timeoutMs: number,
): Promise<void> {
  const { host, port, username, password } = proxy;
  // An error before the library has added its listeners must not end the process.
  socket.on('error', () => {});
  const { SocksClient } = await import('socks');
  try {
    await SocksClient.createConnection({
      proxy: { host, port, type: 5, ...(username && { userId: username, password: password ?? '' }) },
      command: 'connect',
      destination: { host: address.host, port: address.port },
      existing_socket: socket,
      timeout: timeoutMs,
    });
  } catch (error) {
    const isMute = socket.bytesRead === 0;
    socket.destroy();
    // Do not attach the library's error: it contains the password.
    throw failure(messageOf(error), formatAddress(proxy), formatAddress(address), timeoutMs, isMute);
  }
}

export const tunnelQuestion: Remedy = {
  text: 'Is the node running, and does the proxy reach it at this address?',
};

/** `isMute`: the proxy has not answered the greeting, so it has not tried to reach the node. */
function failure(
  message: string,
  proxy: string,
  node: string,
  timeoutMs: number,
  isMute: boolean,
): TribError {
  if (/authentication/i.test(message))
    return new TribError('auth', say`The proxy ${mention(proxy)} refused the login.`, {
      hint: 'Write it as socks5://USER:PASSWORD@HOST:PORT.',
    });
  if (/invalid/i.test(message)) return new TribError('failed', say`${mention(proxy)} is not a SOCKS5 proxy.`);
  // ssh gives no reason: it closes the connection.
  const reason = /timed out/.test(message)
    ? `no answer within ${timeoutMs} ms`
    : (/ - (\w+)$/
        .exec(message)?.[1]
        ?.replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
        .toLowerCase() ?? 'the proxy closed the connection');
  return new ConnectionLost(
    say`Cannot connect to ${mention(node)} through the proxy ${mention(proxy)}: ${reason}.`,
    {
      node,
      hint: isMute ? 'Is this the port of a SOCKS5 proxy? It does not answer as one.' : [tunnelQuestion],
    },
  );
}
