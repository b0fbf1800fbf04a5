/**
 * Quotes an address without a host, such as :6379, which a script writes into a list if a variable is empty.
 * Pure.
 */
import { doubtsAddress } from '../../client/dial.ts';
import { TribError } from '../../core/errors.ts';
import type { Failure } from '../endings/report-error.ts';

/**
 * Quotes a word of `argv` that has no host, such as :6379, in the failure about it. The failure would
 * otherwise name an address that the operator has not typed.
 */
export function withMissingHost(failure: Failure, argv: readonly string[]): Failure {
  const { error } = failure;
  const words = argv.flatMap((word) => word.split(/[\s,=]+/));
  if (!words.some((word) => /[^:]:\d+$/.test(word))) return failure;
  for (const word of words.filter((one) => /^:\d+$/.test(one))) {
    const address = `127.0.0.1${word}`;
    const named = new RegExp(`${address.replaceAll('.', '\\.')}\\b`);
    if (words.includes(address) || !named.test(error.message)) continue;
    const first = `"${word}" has no host, so it means ${address}. If a variable was empty, take that word out of the list.`;
    const message = error.message.replace(named, `"${word}"`);
    const hint = [first, ...error.remedies.filter((part) => !doubtsAddress(part))];
    return { ...failure, error: new TribError(error.code, message, { ...error.asCause, hint }) };
  }
  return failure;
}
