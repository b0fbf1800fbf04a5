/** Operations beside a master that stays busy or loading for long. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Clock, systemClock } from '../../src/core/clock.ts';
import * as trib from '../../src/index.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, startServer, type TestNode } from '../../src/testing/index.ts';
import { runToEnd } from './scene.ts';

const loading = 'LOADING Redis is loading the dataset in memory';
const busy = 'BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.';
const addressOf = ({ host, port }: TestNode): trib.Address => ({ host, port });

async function twoMasters() {
  const cluster = await startCluster({ masters: 2, config: { 'cluster-node-timeout': '15000' } });
  onTestFinished(() => cluster.stop());
  const owner = cluster.masterOf('key');
  const other = cluster.nodes.find((node) => node !== owner) as TestNode;
  return { owner, other, seeds: [addressOf(other)] };
}

describe('Keys in transit', () => {
  /** Each failed attempt takes 5 s, of a join timeout of 60 s. A longer jump would end the lock. */
  function runSlowly(begin: (options: trib.OperationOptions) => AsyncIterable<trib.TribEvent>) {
    let skippedMs = 0;
    const clock: Clock = Object.assign(Object.create(systemClock), {
      monotonicMs: () => systemClock.monotonicMs() + skippedMs,
    });
    return runToEnd(begin({ clock, joinTimeoutMs: 60_000 }), ({ type }) => {
      if (type === 'retrying') skippedMs += 5000;
    });
  }

  it.each([
    [loading, 9, 0],
    [busy, 9, 0],
    [loading, 16, 6],
    ['CLUSTERDOWN The cluster is down', 9, 6],
  ])('to a target that replies %s %i times end a move with %i', async (reply, times, code) => {
    const { owner, other, seeds } = await twoMasters();
    await owner.call('SET', 'key', 'value');
    const request = () => ({
      ranges: [{ first: keySlot('key'), last: keySlot('key') }],
      targetId: other.id,
      options: { ...trib.defaultMoveOptions, engine: 'migrate' as const },
    });
    const approve = async () => {
      owner.failNext('MIGRATE', `ERR Target instance replied with error: ${reply}`, times);
      return true;
    };
    const ran = await runSlowly((options) => trib.reshard({ ...options, seeds, request, approve }));
    expect(ran.code, ran.text).toBe(code);
  });

  it('are imported when the cluster has loaded its data', async () => {
    const { owner, seeds } = await twoMasters();
    await using source = await startServer();
    await source.call('SET', 'key', 'value');
    const approve = async () => {
      source.failNext('MIGRATE', `ERR Target instance replied with error: ${loading}`, 9);
      return true;
    };
    const ran = await runSlowly((options) =>
      trib.importKeys({ ...options, seeds, source: addressOf(source), approve }),
    );
    expect([ran.code, await owner.call('GET', 'key')], ran.text).toEqual([0, 'value']);
  });
});

it('check reports a busy master once, and none of its slots', async () => {
  const { owner, seeds } = await twoMasters();
  owner.failNext('CLUSTER', busy, 1000);
  const { code, events } = await runToEnd(trib.check({ seeds }));
  const findings = events.flatMap((event) => (event.type === 'checked' ? event.findings : []));
  expect(findings.filter(({ severity }) => severity === 'error')).toMatchObject([
    { kind: 'master-unavailable', message: expect.stringContaining('is busy with a script') },
  ]);
  expect(events.flatMap((event) => (event.type === 'slots-examined' ? event.slots : [])).length).toBe(0);
  expect(code).toBe(1);
});
