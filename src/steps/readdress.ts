/**
 * Makes all nodes list a member at one address. A MEET sets it on both ends. A PING on the former network can undo that,
 * so the step repeats it until the address holds.
 */

import { listedIp } from '../cluster/addresses/listed-addresses.ts';
import { lineIn } from '../cluster/model/topology.ts';
import { type StepContext, type StepOutcome, stillWaiting, waitFor } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import type { Readdress } from '../plan/steps/readdress.ts';
import { mention } from '../protocol/text/addresses.ts';
import { sendMeets } from '../routines/meets.ts';
import { tryAskNodes } from '../survey/ask-node.ts';
import { askNetwork } from '../survey/peer-address.ts';

const holdMs = 1500;
const repeatAfterMs = 500;
/** Routes that lead elsewhere do not change with time. */
const limitMs = 15_000;

export async function readdress(
  { node, ip, members }: Readdress,
  context: StepContext,
): Promise<StepOutcome> {
  // An address for clients spreads by itself, and a MEET would move the bus to it.
  const clientIps = (await askNetwork(context.pool.at(node)))?.clientIps ?? [];
  let metMs = Number.NEGATIVE_INFINITY;
  const giveUp = (reason: Text): TribError =>
    new TribError('timeout', say`${mention(node)} does not keep the address ${ip}: ${reason}.`, {
      hint: 'Its host connects from another address, or is behind NAT. Set cluster-announce-ip on it.',
    });
  const limited = { ...context, joinTimeoutMs: Math.min(context.joinTimeoutMs, limitMs) };
  return waitFor(limited, giveUp, async ({ elapsedMs }) => {
    const views = await tryAskNodes(context.pool, [node, ...members]);
    if (!Array.isArray(views)) return views;
    const strays = views.filter((view) => ![ip, ...clientIps].includes(listedIp(view, node.id) ?? ''));
    const [stray] = strays;
    if (stray === undefined) return elapsedMs - metMs < holdMs ? 'it keeps changing' : undefined;
    if (elapsedMs - metMs >= repeatAfterMs && !clientIps.includes(ip)) {
      metMs = elapsedMs;
      const address = { ip, port: lineIn(stray, node.id)?.port || node.address.port, busPort: node.busPort };
      const senders = stray.id === node.id ? members : strays;
      await sendMeets(
        senders.map((sender) => [sender, address]),
        context,
      );
    }
    return stillWaiting(context, say`${mention(stray)} lists another address`, strays.length);
  });
}
