/** Names what to do with a new cluster, below the ending of `trib create` on a terminal. */

import { lineWithAccess } from '../../cli/access/advised-access.ts';
import type { Session } from '../../cli/session.ts';
import { advice } from '../../core/advice.ts';
import type { AdvisedCommand } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';

/** Returns an operation that prints the next steps after `operation` has created a cluster. */
export function withNextSteps<Options>(
  operation: (options: Options) => AsyncIterable<TribEvent>,
  session: Session,
): (options: Options) => AsyncIterable<TribEvent> {
  if (!session.isTerminal || session.isQuiet || session.dialect !== undefined) return operation;
  return async function* (options) {
    let seed: Address | undefined;
    for await (const event of operation(options)) {
      yield event;
      if (event.type === 'planned' && event.plan.operation === 'create') seed = event.plan.seed;
      const isCreated = event.type === 'finished' && event.outcome === 'done' && event.ok && !event.unchanged;
      if (isCreated && seed !== undefined) session.write(`\n${nextSteps(seed, session).join('\n')}\n`);
    }
  };
}

function nextSteps(seed: Address, { sides, paint }: Session): string[] {
  const line = (name: string, command: AdvisedCommand): string =>
    `  ${name.padEnd(9)}${paint('cyan', lineWithAccess(command, sides))}`;
  const check = line('check', advice`trib check ${formatAddress(seed)}`);
  // The password of a command would reach redis-cli through a pipe, which leaves it no keyboard.
  if (sides.cluster.settings['pass-command'] !== undefined) return [check];
  return [line('connect', advice`redis-cli -h ${seed.host} -p ${String(seed.port)} -c`), check];
}
