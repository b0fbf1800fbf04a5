/**
 * Lets nodes that are about to leave redirect the applications that still take them for masters. After its reset a node answers
 * CLUSTERDOWN, on which some client libraries never ask for the present owner of a slot.
 */

import { type StepContext, stillWaiting } from '../context/context.ts';
import { counted } from '../core/counted.ts';
import { Interrupted } from '../core/errors.ts';
import { poll } from '../core/poll.ts';
import { shortList } from '../core/short-list.ts';
import { say, type Text } from '../core/text.ts';
import { note, warning } from '../events/events.ts';
import type { MoveContext } from '../move/context.ts';
import { defaultRedirectTimeMs, type NodeRef, type Step } from '../plan/plan.ts';
import { kindOf, stepsOf } from '../plan/steps/kinds.ts';
import { mention } from '../protocol/text/addresses.ts';
import { RemainingClients } from './remaining-clients.ts';

const pauseMs = 250;

/** Waits, within the redirect time, until clients use neither this node nor those that leave with it. Throws Interrupted. */
export async function redirectClients(id: string, context: MoveContext): Promise<void> {
  const { plan, redirectWaits } = context;
  const begun = redirectWaits?.get(id);
  if (begun !== undefined) return begun;
  const nodes = leavingWith(id, plan.steps);
  if (!nodes.some((node) => node.id === id)) return;
  const wait = untilUnused(nodes, context);
  for (const node of nodes) redirectWaits?.set(node.id, wait);
  return wait;
}

/** The nodes that are reset after this one is forgotten, before the plan does other work. */
function leavingWith(id: string, steps: readonly Step[]): NodeRef[] {
  const rest = steps.slice(steps.findIndex((step) => step.kind === 'forget' && step.id === id));
  const end = rest.findIndex(
    (step) => step.kind !== 'forget' && step.kind !== 'reset' && !kindOf(step).isAuxiliary,
  );
  return stepsOf(rest, 'reset')
    .filter((step) => end < 0 || rest.indexOf(step) < end || step.node.id === id)
    .map(({ node }) => node);
}

async function untilUnused(nodes: readonly NodeRef[], context: StepContext): Promise<void> {
  const { clock, signal, moveOptions, emit } = context;
  const timeoutMs = moveOptions.redirectTimeMs ?? defaultRedirectTimeMs;
  const watched = nodes.map((node) => new RemainingClients(node, context));
  let isAnnounced = false;
  const look = async (): Promise<boolean> => {
    await Promise.all(watched.map((one) => one.look()));
    return watched.every(({ mayLeave }) => mayLeave);
  };
  const onWait = (): void => {
    const used = watched.filter(({ isInUse }) => isInUse);
    const names = used.map(({ node }) => mention(node));
    if (names[0] === undefined) return;
    if (!isAnnounced) emit(note(announcement(names, timeoutMs)));
    isAnnounced = true;
    const clients = used.reduce((sum, { unawareCount }) => sum + Math.max(1, unawareCount), 0);
    stillWaiting(context, say`${names[0]} redirects its clients`, clients);
  };
  const areUnused = await poll(look, { clock, signal, pauseMs, timeoutMs, onWait });
  if (!areUnused && signal.aborted) throw new Interrupted();
  for (const one of watched) report(one, context);
}

function announcement(names: readonly Text[], timeoutMs: number): Text {
  const limit = `for up to ${timeoutMs / 1000} s (--redirect-time)`;
  return names.length === 1
    ? say`${shortList(names)} redirects its clients ${limit} before it leaves.`
    : say`${shortList(names)} redirect their clients ${limit} before they leave.`;
}

function report(
  { node, hasSubscribers, isRedirecting, unawareCount }: RemainingClients,
  { emit }: StepContext,
): void {
  const name = mention(node);
  if (hasSubscribers)
    emit(
      warning(
        say`${name} has subscribers, which no node redirects. Those that connect to it again, as node-redis does, get no more messages: restart them.`,
      ),
    );
  const remedy =
    'Stop that server as soon as it has left: while it runs, a client that has not reloaded its slot map gets CLUSTERDOWN from it.';
  if (isRedirecting)
    emit(warning(say`${name} still redirects commands at the end of --redirect-time. ${remedy}`));
  else if (unawareCount > 0)
    emit(
      note(
        say`${name} still has ${counted(unawareCount, 'client')} for which trib has seen no redirection. ${remedy}`,
      ),
    );
}
