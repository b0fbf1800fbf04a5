/** Recognises an address that is likely the bus port of a node. It asks no server. */

import { isTlsFailure } from '../../client/tls.ts';
import { silentPortOf } from '../../client/tls-port.ts';
import { TribError } from '../../core/errors.ts';
import { BUS_PORT_OFFSET } from '../../core/ports.ts';
import { say, type Text } from '../../core/text.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import type { Failure } from '../endings/report-error.ts';

const firstUnprivilegedPort = 1024;

/** Puts the hint on a bus port before the other advice. `given` has the user's addresses and arguments. */
export function withBusPortHint(failure: Failure, given: readonly string[]): Failure {
  const { error } = failure;
  const first = busPortHint(error, given);
  if (first === undefined) return failure;
  const hint = [first, ...error.remedies];
  return { ...failure, error: new TribError(error.code, error.text, { ...error.asCause, hint }) };
}

/** A bus port accepts a connection and closes it without a reply. */
function busPortHint(error: TribError, given: readonly string[]): Text | undefined {
  const address = silentPortOf(error);
  if (address === undefined || error.changed || isTlsFailure(error)) return undefined;
  const port = address.port - BUS_PORT_OFFSET;
  const words = given.flatMap((word) => word.split(/[,=]/));
  const isGiven = words.includes(formatAddress(address)) || words.includes(String(address.port));
  if (port < firstUnprivilegedPort || !isGiven) return undefined;
  return say`${address.port} is likely a bus port. Try the client port: ${mention({ ...address, port })}`;
}
