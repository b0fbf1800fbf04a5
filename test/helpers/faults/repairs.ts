/** Repairs broken states with trib (as an operation in this process) or redis-cli, and reports the outcome. */
import { defaultMoveOptions, fix, type TribEvent } from '../../../src/index.ts';
import { redisCli } from '../programs/run.ts';
import {
  type BrokenCluster,
  type BrokenState,
  describeState,
  isConflict,
  type Outcome,
  ownersIn,
} from './broken-states.ts';

export interface Repaired {
  /** The last check found no problems. */
  readonly ok: boolean;
  /** Slots with differing keys that trib has listed. */
  readonly listed: ReadonlySet<number>;
  readonly outcomes: ReadonlyMap<number, Outcome>;
}

/** Keeps the bus disconnected until there are no conflicting claims, which the nodes would resolve by deleting keys. */
export async function repairWithTrib(
  cluster: BrokenCluster,
  states: ReadonlyMap<number, BrokenState>,
  replace: boolean,
  onEvent: (event: TribEvent) => void = () => {},
): Promise<Repaired> {
  const listed = new Set<number>();
  let ok = false;
  if (![...states.values()].some((state) => ownersIn(state) > 1)) cluster.bus.heal();
  const moveOptions = { ...defaultMoveOptions, timeoutMs: 5000, replace };
  for await (const event of fix({ seeds: [cluster.seed], searchOwners: true, moveOptions })) {
    onEvent(event);
    const kind = event.type === 'step-started' ? event.step.kind : 'close-slots';
    if (kind !== 'close-slots' && kind !== 'drop-claim') cluster.bus.heal();
    if (event.type === 'keys-differ') listed.add(event.slot);
    if (event.type === 'finished') ok = event.ok;
  }
  cluster.bus.heal();
  return { ok, listed, outcomes: await cluster.inspect(states) };
}

/** Answers yes to every question of redis-cli. */
export async function repairWithRedisCli(
  cluster: BrokenCluster,
  states: ReadonlyMap<number, BrokenState>,
): Promise<ReadonlyMap<number, Outcome>> {
  if (![...states.values()].some((state) => ownersIn(state) > 1)) cluster.bus.heal();
  const { host, port } = cluster.seed;
  const flags = ['--cluster-search-multiple-owners', '--cluster-yes'];
  await redisCli(['--cluster', 'fix', `${host}:${port}`, ...flags], { input: 'yes\n'.repeat(20) });
  cluster.bus.heal();
  return cluster.inspectAtRest(states);
}

/** Describes what trib has repaired incorrectly. */
export function faultsOf(
  states: ReadonlyMap<number, BrokenState>,
  { outcomes, listed }: Repaired,
  replace: boolean,
): string[] {
  return [...states].flatMap(([slot, state]) => {
    const outcome = outcomes.get(slot);
    if (outcome === undefined) return [`slot ${slot} was not inspected`];
    const explained = isConflict(state) && !replace;
    const wrong = [
      ...(outcome.lost.length > 0 ? ['keys lost'] : []),
      ...(outcome.overwritten.length > 0 && !replace ? ['values overwritten'] : []),
      ...(explained && !listed.has(slot) ? ['keys differ and were not listed'] : []),
      ...(!explained && !outcome.repaired ? ['not repaired'] : []),
      ...(!explained && outcome.unserved.length > 0 ? ['keys not served'] : []),
    ];
    return wrong.length === 0 ? [] : [`slot ${slot}: ${wrong.join(', ')}: ${describeState(state)}`];
  });
}

/** Counts the outcomes of each kind, as a row for `console.table`. */
export function tallyOf(outcomes: readonly Outcome[]): Record<string, number> {
  return {
    states: outcomes.length,
    repaired: outcomes.filter(({ repaired }) => repaired).length,
    'left open': outcomes.filter(({ repaired }) => !repaired).length,
    'keys lost': outcomes.flatMap(({ lost }) => lost).length,
    'values overwritten': outcomes.flatMap(({ overwritten }) => overwritten).length,
    'keys not found': outcomes.flatMap(({ unserved }) => unserved).length,
  };
}
