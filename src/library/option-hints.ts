/** Rewrites advice for programs, which have options in place of flags, and take no password from the environment. Pure. */

import type { Remedy } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import type { Reason } from '../core/reasons.ts';
import { say } from '../core/text.ts';
import { optionFor } from './names.ts';

const options = 'the option credentials, or sourceCredentials for the source of a copy';

const hints: Partial<Record<Reason, string>> = {
  'password-missing': `Give the password in ${options}. If it belongs to an ACL user, add its username.`,
  'wrong-password': `Check the username and the password in ${options}.`,
  'tls-failed':
    'Check the option tls, or sourceTls for the source of a copy: its context has the authority and the client certificate, and serverName the name of the server.',
};

/** Returns any other value than a TribError unchanged. */
export function withOptionHints(error: unknown): unknown {
  if (!(error instanceof TribError)) return error;
  const hint = hints[error.reason] ?? error.remedies.map(withOptions);
  if (typeof hint !== 'string' && hint.every((one) => error.remedies.includes(one))) return error;
  return new TribError(error.code, error.text, { ...error.asCause, hint }).after({
    changed: error.changed,
    mayBeRepeated: error.retryable,
  });
}

function withOptions(remedy: Remedy): Remedy {
  const names = remedy.again?.flatMap(({ command }) =>
    command.flags.flatMap(({ name }) => optionFor(name) ?? []),
  );
  if (!names?.length || remedy.action !== undefined) return remedy;
  return { ...remedy, text: say`${remedy.text} In a program, set ${[...new Set(names)].join(' or ')}.` };
}
