/**
 * Tells a TLS port from a node that is starting behind a forwarded port. Both close a plain connection
 * without a reply.
 */

import { withFlag } from '../core/advice.ts';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { asFailure, ConnectionBroke } from './command.ts';
import { dial, forwardQuestion } from './dial.ts';
import type { ClientOptions } from './options.ts';
import { tlsGuess, tlsSettings } from './tls.ts';

const handshakeMs = 2000;

/**
 * Tries a TLS handshake if a plain connection has caused the error. Throws a TribError with better advice if the port
 * speaks TLS, or if it closes this connection too, in which case --tls cannot help.
 */
export async function refuseTlsPort(error: TribError, clock: Clock, options: ClientOptions): Promise<void> {
  const address = options.tls === undefined ? silentPortOf(error) : undefined;
  if (address === undefined) return;
  // Nothing is sent after the handshake, so any certificate will do.
  const probing = { ...options, tls: tlsSettings({ verify: false }), connectTimeoutMs: handshakeMs };
  const answer = await dial(address, clock, probing).catch(asFailure);
  if (answer instanceof TribError) {
    if (!answer.remedies.includes(forwardQuestion) || !error.remedies.includes(tlsGuess)) return;
    const hint = error.remedies.map((part) => (part === tlsGuess ? forwardQuestion : part));
    throw new TribError(error.code, error.text, { ...error.asCause, hint });
  }
  answer.on('error', () => {}).destroy();
  const hint = withFlag('The port speaks TLS. Add --tls.', '--tls');
  throw new TribError(error.code, error.text, { reason: 'tls-failed', hint, cause: error });
}

/** Returns the address that has closed a connection before its first reply, if that has caused the error. */
export function silentPortOf(error: unknown): ConnectionBroke['unanswered'] {
  if (error instanceof ConnectionBroke) return error.unanswered;
  return error instanceof Error ? silentPortOf(error.cause) : undefined;
}
