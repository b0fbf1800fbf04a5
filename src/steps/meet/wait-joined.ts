/**
 * Waits until nodes know each other after CLUSTER MEET: each lists every other under its node ID with a working link
 * to the bus port. On timeout, the error lists which node cannot reach which port.
 */
import { isIP } from 'node:net';
import { lineIn, type NodeView } from '../../cluster/topology.ts';
import { type StepContext, stillWaiting, waitFor } from '../../context/context.ts';
import { TribError } from '../../core/errors.ts';
import type { NodeRef, WaitJoined } from '../../plan/plan.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { NodesParser } from '../../protocol/text/many-nodes.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { askNode } from '../../survey/ask-node.ts';
import { introduce } from './run.ts';

/** A missing link between two nodes, and the state of the connection. */
interface MissingLink {
  readonly from: NodeRef;
  readonly to: NodeRef;
  readonly why: 'unknown' | 'handshake' | 'disconnected';
}

/** Interval after which unfinished handshakes are started again. */
const repeatAfterMs = 1000;

export async function waitJoined(step: WaitJoined, context: StepContext): Promise<'done'> {
  let nextRepeatMs = repeatAfterMs;
  const giveUp = (missing: MissingLink[]) => cannotTalk(missing, context);
  await waitFor(context, giveUp, async ({ elapsedMs }) => {
    const missing = await missingLinks(step.nodes, context);
    const [example] = missing;
    if (example === undefined) return undefined;
    stillWaiting(context, sentence(example), missing.length);
    if (elapsedMs > nextRepeatMs) {
      nextRepeatMs = elapsedMs + repeatAfterMs;
      await introduce(
        missing.filter(({ why }) => why === 'unknown').map(({ from, to }) => [from, to] as const),
        context,
      );
    }
    return missing;
  });
  return 'done';
}

async function missingLinks(nodes: readonly NodeRef[], context: StepContext): Promise<MissingLink[]> {
  const parser = new NodesParser();
  const views = await Promise.all(nodes.map((node) => askNode(context.pool, node, { parser })));
  return views.flatMap((view, index) => missingIn(view, nodes[index] as NodeRef, nodes));
}

function missingIn(view: NodeView, from: NodeRef, nodes: readonly NodeRef[]): MissingLink[] {
  const handshakes = view.lines.filter(({ flags }) => flags.includes('handshake'));
  return nodes.flatMap((to): MissingLink[] => {
    if (to.id === from.id) return [];
    const line = lineIn(view, to.id);
    if (line !== undefined) return line.linkState === 'connected' ? [] : [{ from, to, why: 'disconnected' }];
    const handshake = handshakes.some((seen) => isAt(seen, to));
    return [{ from, to, why: handshake ? 'handshake' : 'unknown' }];
  });
}

function isAt({ ip, port }: NodeLine, { address }: NodeRef): boolean {
  return port === address.port && (ip === address.host || isIP(address.host) === 0);
}

function sentence({ from, to, why }: MissingLink): string {
  const [a, b] = [formatAddress(from.address), formatAddress(to.address)];
  switch (why) {
    case 'unknown':
      return `${a} does not know ${b} (bus port ${to.busPort}) yet`;
    case 'handshake':
      return `${a} gets no reply to its handshake from the bus port ${to.busPort} of ${b}`;
    case 'disconnected':
      return `${a} is not connected to the bus port ${to.busPort} of ${b}`;
  }
}

/** Unanswered handshakes and broken links are more informative than unknown nodes. */
function cannotTalk(missing: readonly MissingLink[], context: StepContext): TribError {
  const telling = missing.filter(({ why }) => why !== 'unknown');
  const shown = (telling.length > 0 ? telling : missing).slice(0, 10);
  const more = missing.length - shown.length;
  const lines = [...shown.map(sentence), ...(more > 0 ? [`and ${more} more`] : [])];
  const waitedSeconds = Math.round(context.joinTimeoutMs / 1000);
  return new TribError(
    'timeout',
    `Some nodes have not joined after ${waitedSeconds} s:\n  ${lines.join('\n  ')}`,
    {
      hint: 'Every node must reach the bus port of every other (usually its port + 10000). Check firewalls and cluster-announce-ip, -port and -bus-port.',
    },
  );
}
