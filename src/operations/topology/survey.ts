/**
 * Surveys the nodes of a layout: finds which form a cluster, which are separate, and which do not answer. Changes
 * nothing.
 */

import { isTemporary } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { connectedGroups } from '../../cluster/addresses/separation.ts';
import { isSettled } from '../../cluster/model/merge.ts';
import type { NodeView } from '../../cluster/model/topology.ts';
import type { Layout } from '../../cluster/placement/layout.ts';
import type { Context } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { surveySettled } from '../../engine/settle.ts';
import { refuseSameIds } from '../../plan/same-ids.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import { findNodeAt } from '../../survey/ask-node.ts';
import { atAddress } from '../../survey/named-node.ts';
import { joiningNodeOf } from '../add-node/joining-node.ts';
import type { Found, Unreached } from './plan-roster.ts';

/** Reports nodes that have slots but do not all know each other, as after an interrupted creation. */
export class SeveralClusters extends TribError {}

/**
 * Throws a TribError: "unsafe" if they belong to several clusters, "usage" if one is listed with two addresses, and
 * others.
 */
export async function surveyLayout(context: Context, { nodes }: Layout): Promise<Found> {
  const { pool } = context;
  const answers = await Promise.all(nodes.map(({ address }) => ask(pool, address)));
  const views = answers.filter((answer) => 'id' in answer);
  const silences = answers.filter((answer) => 'reason' in answer);
  refuseSameIds(views);
  const groups = connectedGroups(views, knows);
  const serving = groups.filter((group) => group.some(hasSlots));
  refuseSeveral(serving);
  const seeds = serving[0]?.map(({ address }) => address);
  const cluster = seeds && (await surveySettled(context, seeds, { parts: { settings: true } }));
  const joiningNodes = await Promise.all(
    views
      .filter(({ id }) => cluster?.nodes.some((node) => node.id === id) !== true)
      .map((view) => joiningNodeOf(pool, view)),
  );
  const ids = new Map(views.map(({ address, id }) => [formatAddress(address), id]));
  const away: Unreached[] = [];
  for (const silence of silences) {
    const [known] = await atAddress(pool, cluster?.nodes ?? [], silence.address);
    if (known === undefined) away.push(silence);
    else ids.set(formatAddress(silence.address), known.id);
  }
  return { cluster, joiningNodes, silences: away, ids };
}

async function ask(pool: ClientPool, { host, port }: Address): Promise<NodeView | Unreached> {
  const address = { host, port };
  return findNodeAt(pool, address).catch((error: unknown) => {
    if (!isTemporary(error)) throw error;
    return { address, reason: error.text, failure: error };
  });
}

/** True if the node or a master that it knows has slots. */
function hasSlots({ lines }: NodeView): boolean {
  return lines.some(({ slots }) => slots.length > 0);
}

/** True if the views share a node, whether it is in the layout or not. */
function knows(view: NodeView, other: NodeView): boolean {
  const ids = new Set(other.lines.filter(isSettled).map(({ id }) => id));
  return view.lines.some((line) => isSettled(line) && ids.has(line.id));
}

function refuseSeveral(serving: readonly (readonly NodeView[])[]): void {
  const [one, other] = serving.map((group) => group.find(hasSlots));
  if (one === undefined || other === undefined) return;
  const [a, b] = [mention(one.address), mention(other.address)];
  throw new SeveralClusters(
    'unsafe',
    say`The nodes of the topology file belong to different clusters, such as ${a} and ${b}.`,
    {
      hint: say`trib cannot merge clusters. Remove the nodes of one from the file. To finish an interrupted trib create, use ${advice`trib resume`}.`,
    },
  );
}
