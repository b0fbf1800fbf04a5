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

/** The number of outcomes of each kind. */
export interface Tally {
  states: number;
  repaired: number;
  /** Not repaired, because keys differ or trib found no solution. */
  left: number;
  keysLost: number;
  valuesOverwritten: number;
  /** Keys with a single value that clients do not find after the repair. */
  keysUnserved: number;
}

export function tallyOf(outcomes: Iterable<Outcome>): Tally {
  const tally: Tally = {
    states: 0,
    repaired: 0,
    left: 0,
    keysLost: 0,
    valuesOverwritten: 0,
    keysUnserved: 0,
  };
  for (const { repaired, lost, overwritten, unserved } of outcomes) {
    tally.states++;
    if (repaired) tally.repaired++;
    else tally.left++;
    tally.keysLost += lost.length;
    tally.valuesOverwritten += overwritten.length;
    tally.keysUnserved += unserved.length;
  }
  return tally;
}

export function tableOf(rows: readonly (readonly [string, Tally])[]): string {
  const head = ['', 'states', 'repaired', 'left open', 'keys lost', 'values overwritten', 'keys not found'];
  const cells = rows.map(([name, tally]) => [
    name,
    ...[tally.states, tally.repaired, tally.left].map(String),
    ...[tally.keysLost, tally.valuesOverwritten, tally.keysUnserved].map(String),
  ]);
  const widths = head.map((title, column) =>
    Math.max(title.length, ...cells.map((row) => row[column]?.length ?? 0)),
  );
  return [head, ...cells]
    .map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  '))
    .join('\n');
}
