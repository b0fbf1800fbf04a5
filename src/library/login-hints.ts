/** Advises a program on a failed login. It has no flags, and the library reads no password from the environment. Pure. */

import { TribError } from '../core/errors.ts';
import type { Reason } from '../core/reasons.ts';

const options = 'the option credentials, or sourceCredentials for the source of a copy';

const hints: Partial<Record<Reason, string>> = {
  'password-missing': `Give the password in ${options}. If it belongs to an ACL user, add its username.`,
  'wrong-password': `Check the username and the password in ${options}.`,
};

/** Returns any other error unchanged. */
export function withLoginOptions(error: unknown): unknown {
  if (!(error instanceof TribError) || error.code !== 'auth') return error;
  const hint = hints[error.reason];
  return hint === undefined ? error : new TribError('auth', error.message, { ...error.asCause, hint });
}
