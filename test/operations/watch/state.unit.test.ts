import { describe, expect, it } from 'vitest';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { rendered } from '../../../src/core/render.ts';
import type { Sample } from '../../../src/operations/watch/sampling/sample.ts';
import { nextState, type WatchState } from '../../../src/operations/watch/sampling/state.ts';
import { clusterOf, idOf, type Member, threeAndThree, threeMasters } from '../../helpers/fakes/views.ts';
import { sampleAt } from '../../helpers/fakes/watch-samples.ts';

/** The state after all these samples. */
function stateAfter(...samples: readonly Sample[]): WatchState {
  const state = samples.reduce<WatchState | undefined>(nextState, undefined);
  if (state === undefined) throw new RangeError('no sample');
  return state;
}

const node = ({ nodes }: WatchState, number: number) => nodes.find(({ id }) => id === idOf(number));
const messages = ({ events }: WatchState): string[] => events.map(({ message }) => rendered(message));
const [a, b, c] = ['127.0.0.1:7001', '127.0.0.1:7002', '127.0.0.1:7004'];

describe('nextState', () => {
  const cluster = clusterOf(threeAndThree);

  it("computes operations per second from the counters, and uses the server's value at first", () => {
    const first = sampleAt(0, cluster, { pulses: { 1: { commands: 5000, opsPerSecond: 70 } } });
    expect(node(stateAfter(first), 1)?.opsPerSecond).toBe(70);
    const second = sampleAt(2, cluster, { pulses: { 1: { commands: 5300, opsPerSecond: 70 } } });
    expect(node(stateAfter(first, second), 1)?.opsPerSecond).toBe(150);
    const restarted = sampleAt(3, cluster, { pulses: { 1: { commands: 4, opsPerSecond: 3 } } });
    expect(node(stateAfter(first, second, restarted), 1)?.opsPerSecond).toBe(3);
  });

  it('measures the lag of a replica against the present offset of its master', () => {
    const first = sampleAt(0, cluster, { pulses: { 1: { offset: 1000 }, 4: { offset: 1000 } } });
    // The master writes 1000 bytes per second, and was queried half a second before the replica.
    const behind = (offset: number): Sample =>
      sampleAt(1, cluster, { pulses: { 1: { offset: 2000 }, 4: { offset, atMs: 1500 } } });
    expect(node(stateAfter(first, behind(2500)), 4)?.lagBytes).toBe(0);
    expect(node(stateAfter(first, behind(2100)), 4)?.lagBytes).toBe(400);
    expect(node(stateAfter(first, behind(2500)), 1)?.lagBytes).toBeUndefined();
  });

  it('logs a failover and keeps the order of the rows', () => {
    const promoted = clusterOf([
      { number: 4, slots: '0-5460', epoch: 9 },
      { number: 2, slots: '5461-10922' },
      { number: 3, slots: '10923-16383' },
      { number: 1, replicaOf: 4, epoch: 9 },
      { number: 5, replicaOf: 2, epoch: 2 },
      { number: 6, replicaOf: 3, epoch: 3 },
    ]);
    const state = stateAfter(
      sampleAt(0, cluster),
      sampleAt(1, cluster, { pulses: { 1: 'silent' } }),
      sampleAt(2, cluster, { pulses: { 1: 'silent', 4: { role: 'master' } } }),
      sampleAt(3, promoted, {
        pulses: { 1: { role: 'replica', master: { host: '127.0.0.1', port: 7004 } } },
      }),
    );
    expect(messages(state)).toEqual([
      `${a} stopped answering.`,
      `${c} took over from ${a}.`,
      `${a} is a replica of ${c} now.`,
      `${a} answers again.`,
    ]);
    expect(state.nodes.map(({ id }) => Number(id.slice(0, 4)))).toEqual([4, 1, 2, 5, 3, 6]);
    // Slots that a promoted replica inherits do not count as moved.
    expect(state.moves).toEqual([]);
  });

  it('logs nodes that join and leave', () => {
    const grown = clusterOf([...threeMasters, { number: 4 }]);
    const state = stateAfter(
      sampleAt(0, clusterOf(threeMasters)),
      sampleAt(1, grown),
      sampleAt(2, clusterOf(threeMasters)),
    );
    expect(messages(state)).toEqual([`${c} joined the cluster.`, `${c} left the cluster.`]);
  });
});

describe('nextMoves', () => {
  /** Slots below `first` have moved from node 1 to node 2; `first` is open. */
  const moved = (first: number, openSlot = true): Topology => {
    const members: Member[] = [
      { number: 1, slots: `${first}-9999${openSlot ? ` [${first}->-${idOf(2)}]` : ''}` },
      { number: 2, slots: `${first > 0 ? `0-${first - 1} ` : ''}10000-16383` },
    ];
    return clusterOf(members);
  };
  const open = (slot: number, keys: number) => ({
    openSlots: [{ slot, sourceId: idOf(1), targetId: idOf(2), keys }],
  });
  const sizes = { 1: { keys: 10_000, memoryBytes: 1, maxMemoryBytes: 0 } };

  it('computes the rate and the remaining time from the keys of one large slot', () => {
    const topology = moved(0);
    const { moves } = stateAfter(
      sampleAt(0, topology, open(0, 5000)),
      sampleAt(1, topology, open(0, 4500)),
      sampleAt(2, topology, open(0, 4000)),
    );
    expect(moves).toMatchObject([
      { slots: 1, slotsMoved: 0, keysLeft: 4000, keysPerSecond: 500, secondsLeft: 8, isStalled: false },
    ]);
  });

  it('counts slots that opened and closed between two samples with the average number of keys', () => {
    const state = stateAfter(
      sampleAt(0, moved(0), { ...open(0, 1), sizes }),
      sampleAt(2, moved(100), { ...open(100, 1), sizes }),
    );
    // 10000 keys in 9900 slots.
    expect(state.moves).toMatchObject([{ slotsMoved: 100, keysPerSecond: expect.closeTo(50.5, 1) }]);
  });

  it('reports the number of slots at the end, and a stall if nothing changes', () => {
    const begun = [sampleAt(0, moved(0, false)), sampleAt(1, moved(50), open(50, 3))];
    const ended = stateAfter(...begun, sampleAt(2, moved(60, false)), sampleAt(8, moved(60, false)));
    expect(messages(ended)).toEqual([
      `Slots are moving from ${a} to ${b}.`,
      `60 slots moved from ${a} to ${b}.`,
    ]);
    expect(ended.moves).toEqual([]);
    const stalled = stateAfter(...begun, sampleAt(12, moved(50), open(50, 3)));
    expect(stalled.moves).toMatchObject([{ isStalled: true, keysLeft: 3 }]);
  });

  it('shows the progress of atomic migrations as the source reports it', () => {
    const migration = (keysSent: number) => ({
      migrations: [
        {
          ...({
            id: 'm',
            operation: 'export',
            progress: 'running',
            state: 'snapshotting',
            message: '',
          } as const),
          slots: [{ first: 0, last: 99 }],
          sourceId: idOf(1),
          targetId: idOf(2),
          remainingBytes: 0,
          keys: 900,
          keysSent,
        },
      ],
    });
    const topology = moved(0, false);
    const { moves } = stateAfter(
      sampleAt(0, topology, migration(100)),
      sampleAt(2, topology, migration(500)),
    );
    expect(moves).toMatchObject([
      { by: 'servers', slots: 100, keysLeft: 400, keysPerSecond: 200, secondsLeft: 2, phase: 'snapshotting' },
    ]);
  });
});
