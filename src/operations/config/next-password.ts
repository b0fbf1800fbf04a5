/** Lets a run that changes requirepass log in to nodes before and after their change. */
import type { OperationOptions } from '../../context/options.ts';

/** The options to add for a change of the setting `name`. */
export function loginDuring(
  name: string | undefined,
  password: string | undefined,
  { credentials, client }: OperationOptions,
): Pick<OperationOptions, 'credentials' | 'client'> {
  if (name !== 'requirepass' || !password || (credentials?.username ?? 'default') !== 'default') return {};
  // A node without a password lets in a client that has one.
  if (credentials === undefined) return { credentials: { username: undefined, password } };
  return { client: { ...client, nextPassword: password } };
}
