/** A command is stopped, the cluster changes, and the same command is given again. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../src/testing/index.ts';
import { world } from '../moves/faults.ts';
import { keyOf } from '../moves/four-slots.ts';
import { atRequest, atStep, endOfSteps, inOrder, type Moment, strike, when } from '../moves/strikes.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { atBatch, follows, setting, slotsOf, startScene } from './repeated-commands.ts';

simulated();

type Signal = 'SIGINT' | 'SIGKILL';
const slowly = ['--pipeline=10', '--rate=100'];

async function trib(...words: string[]) {
  const { code, stdout, stderr } = await startTrib(world(), [...words, '--yes', '--json']).exited;
  const json = JSON.parse(stdout);
  return { code, json, text: `${stderr}${json.error?.message ?? ''} ${json.error?.hint ?? ''}` };
}

async function stop(words: string[], moment: Moment, signal: Signal): Promise<void> {
  const child = startTrib(world(), [...words, '--yes']);
  const { code } = await child.exited.finally(strike(moment, () => child.kill(signal)));
  expect(code).not.toBe(0);
  await world().sleep(3000);
}

/** The first two spares form a fourth shard with the slots 0 to 299, of which the first four have keys. */
async function withFourthShard(spares = 2) {
  const scene = await startScene(spares);
  const { cluster, third } = scene;
  const [leaving, heir] = cluster.spares as [Server, Server];
  const seed = third.address;
  await trib('add-node', leaving.address, seed);
  await trib('add-node', heir.address, seed, '--replica', '--master-id', leaving.id);
  await trib('reshard', seed, '--range=0-299', '--to', leaving.address);
  await cluster.untilQuiet();
  const promote = async (): Promise<void> => {
    // trib refuses a failover beside the open slots of a killed run.
    await heir.call('CLUSTER', 'FAILOVER');
    while (heir.role !== 'master') await world().sleep(100);
    await cluster.untilQuiet();
  };
  const countKeys = async (): Promise<number> => {
    const masters = cluster.members.filter((node) => slotsOf(node) > 0);
    const counts = await Promise.all(masters.map((node) => node.call('DBSIZE')));
    return counts.reduce((sum: number, count) => sum + Number(count), 0);
  };
  let batches = 0;
  const midway = when(
    (to, packet) => to.localPort === leaving.port && packet.includes('\nMIGRATE\r') && ++batches === 3,
  );
  const isMember = (node: Server): boolean => cluster.members.includes(node);
  return { ...scene, seed, leaving, heir, promote, countKeys, isMember, midway };
}

describe.each(['SIGINT', 'SIGKILL'] as const)('After %s and a failover of the named master', (signal) => {
  it('del-node --drain removes only that node, as its dry run shows', async () => {
    const { cluster, seed, leaving, heir, promote, countKeys, isMember, midway } = await withFourthShard();
    const line = ['del-node', seed, leaving.address, '--drain', ...slowly];
    await stop(line, midway, signal);
    await promote();
    const dry = await trib(...line, '--dry-run');
    const { code, json, text } = await trib(...line);
    await cluster.untilQuiet();
    expect([code, json.plan], text).toEqual([0, dry.json.plan]);
    const notes = json.notes.map(({ message }: { message: string }) => message).join('\n');
    expect([notes.includes(`${heir.address} stays, with`), notes.includes('takes its place')]).toEqual([
      true,
      false,
    ]);
    expect([isMember(leaving), slotsOf(heir) > 0, await countKeys()]).toEqual([false, true, 80]);
    expect([cluster.whyNotWhole, await setting(heir, 'cluster-allow-replica-migration')]).toEqual([
      undefined,
      'yes',
    ]);
  });

  it('scale --remove continues with the successor', async () => {
    const { cluster, seed, leaving, heir, promote, countKeys, isMember, midway } = await withFourthShard();
    const line = ['scale', seed, '--remove', leaving.address, ...slowly];
    await stop(line, midway, signal);
    await promote();
    const { code, text } = await trib(...line);
    await cluster.untilQuiet();
    expect([code, isMember(leaving), isMember(heir), await countKeys()], text).toEqual([0, false, false, 80]);
  });

  it('rebalance gives the weight of that master to its successor', async () => {
    const { seed, leaving, heir, promote } = await withFourthShard();
    const line = ['rebalance', seed, '--weight', `${leaving.address}=0.01`, ...slowly];
    await stop(line, atStep('move-slots'), signal);
    await promote();
    const { code, text } = await trib(...line);
    expect([code, slotsOf(heir)], text).toEqual([0, expect.toBeOneOf([54, 55])]);
  });

  it('drain is refused, and advises the resume that finishes it', async () => {
    const { seed, leaving, heir, promote, midway } = await withFourthShard();
    const line = ['drain', seed, leaving.address, ...slowly];
    await stop(line, midway, signal);
    await promote();
    const { code, json } = await trib(...line);
    const advised = await trib(...json.error.next.at(-1).command.slice(1));
    expect([code, advised.code, slotsOf(heir)], advised.text).toEqual([2, 0, 0]);
    expect(json.error.hint.includes('are still open')).toBe(signal === 'SIGKILL');
  });

  it('rebalance neither empties nor refills the successor', async () => {
    const { cluster, seed, leaving, heir, promote, countKeys, midway } = await withFourthShard();
    const line = ['rebalance', seed, '--weight', `${leaving.address}=0`, ...slowly];
    await stop(line, midway, signal);
    await promote();
    const slots = slotsOf(heir);
    const { code, json, text } = await trib(...line);
    expect([code, json.error.reason, slotsOf(heir)], text).toEqual([5, 'unfinished-run', slots]);
    expect((await trib('resume', seed)).code).toBe(0);
    await cluster.untilQuiet();
    expect([slotsOf(heir), await countKeys(), cluster.whyNotWhole]).toEqual([0, 80, undefined]);
  });
});

it.each([['drain'], ['del-node', '--drain']])(
  'A repeated %s advises resume while the successor of its dead master has the slots',
  async (command, ...flags) => {
    const { seed, leaving, heir, midway } = await withFourthShard();
    const line = [command, seed, leaving.address, ...flags, ...slowly];
    await stop(line, midway, 'SIGINT');
    leaving.cutPower();
    while (heir.role !== 'master') await world().sleep(1000);
    expect(await trib(...line)).toMatchObject({ code: 5, text: expect.stringContaining('trib resume') });
    const { text } = await trib('resume', seed);
    expect(slotsOf(heir), text).toBe(0);
  },
);

it('A repeated rebalance does not refill the successor of a dead master', async () => {
  const { seed, leaving, heir, midway } = await withFourthShard();
  const line = ['rebalance', seed, '--weight', `${leaving.address}=0`, ...slowly];
  await stop(line, midway, 'SIGINT');
  leaving.cutPower();
  while (heir.role !== 'master') await world().sleep(1000);
  const { json } = await trib(...line, '--dry-run');
  expect(json.error).toMatchObject({
    reason: 'unfinished-run',
    hint: expect.stringContaining('trib resume'),
  });
});

it('A repetition that moves slots of a killed run back leaves nothing to resume', async () => {
  const { seed, source, leaving, heir, promote, countKeys } = await withFourthShard();
  await leaving.send(Array.from({ length: 200 }, (_, index) => ['SET', keyOf(4 + index, 0), index]));
  const line = ['rebalance', seed, '--weight', `${leaving.address}=0,${heir.address}=1`, ...slowly];
  const hasSome = when(() => source.core.state.myself.slots.has(100));
  await stop(line, hasSome, 'SIGKILL');
  await promote();
  const { code, json, text } = await trib(...line);
  expect([code, await countKeys()], text).toEqual([0, 280]);
  expect(JSON.stringify(json.notes)).not.toContain('did not finish');
  expect((await trib('resume', seed)).text).toContain('There is nothing to resume');
});

describe('A line that removes nodes', () => {
  it('is refused by scale if its node has become a replica in another shard', async () => {
    const { seed, target, leaving, heir, promote, midway } = await withFourthShard();
    const line = ['scale', seed, '--remove', leaving.address, ...slowly];
    await stop(line, midway, 'SIGINT');
    await promote();
    await trib('replicate', seed, leaving.address, target.address);
    const slots = slotsOf(heir);
    const { code, json } = await trib(...line);
    expect([code, json.error.reason, slotsOf(heir)]).toEqual([2, 'not-a-master', slots]);
  });

  it('leaves a replica that has gone to another master, and takes one that has joined', async () => {
    const { cluster, seed, target, other, leaving, heir, isMember, midway } = await withFourthShard();
    const line = ['scale', seed, '--remove', leaving.address, ...slowly];
    await stop(line, midway, 'SIGINT');
    await trib('replicate', seed, heir.address, target.address);
    await trib('replicate', seed, other.address, leaving.address);
    await cluster.untilQuiet();
    const { code, text } = await trib(...line);
    expect([code, [leaving, other, heir].map(isMember)], text).toEqual([0, [false, false, true]]);
  });

  it('does not empty the node that has replaced its node', async () => {
    const { cluster, seed, leaving, midway } = await withFourthShard(3);
    const fresh = cluster.spares[0] as Server;
    const line = ['del-node', seed, leaving.address, '--drain', ...slowly];
    await stop(line, midway, 'SIGINT');
    expect((await trib('replace-node', seed, leaving.address, fresh.address)).code).toBe(0);
    const slots = slotsOf(fresh);
    const { code, json } = await trib(...line);
    expect([code, json.changed, slotsOf(fresh)]).toEqual([0, false, slots]);
    expect(slots).toBeGreaterThan(0);
  });

  it('resets a node that the members had forgotten when trib was killed', async () => {
    const { third, replica } = await startScene(0);
    const line = ['del-node', third.address, replica.address];
    await stop(line, atStep('reset'), 'SIGKILL');
    const { code, text } = await trib(...line);
    expect([code, replica.core.state.nodes.length], text).toEqual([0, 1]);
  });
});

it('replace-node does not take over from the successor of its node', async () => {
  const { cluster, source, third, replica, spare } = await startScene(1);
  const line = ['replace-node', third.address, source.address, spare.address];
  await stop(line, atStep('take-over'), 'SIGKILL');
  await trib('failover', third.address, replica.address);
  await cluster.untilQuiet();
  const { code, text } = await trib(...line);
  expect([code, follows(spare, replica), cluster.members.includes(source)], text).toEqual([0, true, false]);
});

it('A killed drain leaves its node a master, with its own setting', async () => {
  const { cluster, seed, leaving, midway } = await withFourthShard();
  const line = ['drain', seed, leaving.address, ...slowly];
  await stop(line, midway, 'SIGKILL');
  expect(await setting(leaving, 'cluster-allow-replica-migration')).toBe('no');
  expect((await trib(...line)).code).toBe(0);
  await cluster.untilQuiet();
  const restored = await setting(leaving, 'cluster-allow-replica-migration');
  expect([slotsOf(leaving), leaving.report?.masterId, restored]).toEqual([0, undefined, 'yes']);
});

it('The keys of a killed rebalance are checked although nothing is left to move', async () => {
  const { seed, leaving, stateDir } = await withFourthShard();
  const line = ['rebalance', seed, '--weight', `${leaving.address}=0`, '--engine=migrate'];
  await stop(line, endOfSteps, 'SIGKILL');
  const { code, json, text } = await trib(...line);
  expect([code, json.slots, json.data?.state, readdirSync(stateDir)], text).toEqual([0, 0, 'safe', []]);
});

it('A repeated scale fails while a node that it adds is down', async () => {
  const { cluster, source, third } = await startScene(2);
  const added = [...cluster.spares];
  for (let index = 0; index < 80; index++) await source.call('SET', keyOf(5460, index), index);
  const line = ['scale', third.address, '--add', added.map(({ address }) => address).join(), '--replicas=1'];
  await stop(line, endOfSteps, 'SIGKILL');
  await added.find((node) => slotsOf(node) > 0)?.shutDown();
  await world().sleep(20_000);
  expect((await trib(...line)).code).toBe(3);
});

it('A repeated import copies the rest from a source that has restarted', async () => {
  const { target, third } = await startScene(0);
  const server = await startServer();
  onTestFinished(() => server.stop());
  await server.send([
    ...Array.from({ length: 80 }, (_, index) => ['SET', keyOf(6000, index), index]),
    ['SAVE'],
  ]);
  const line = ['import', third.address, '--from', server.address, '--copy'];
  await stop(line, atStep('import-keys'), 'SIGKILL');
  await server.restart();
  const { code, text } = await trib(...line);
  expect([code, await target.call('DBSIZE')], text).toEqual([0, 80]);
});

it('A repeated reshard counts a slot that its target owns and that is still open on its source', async () => {
  const { source, target, third } = await startScene(0);
  const line = ['reshard', third.address, '--from', source.address, '--to', target.address, '--slots=4'];
  await stop([...line, ...slowly], inOrder(atBatch(target), atRequest(target, 'NODE')), 'SIGKILL');
  expect([slotsOf(target), String(await source.call('CLUSTER', 'NODES'))]).toEqual([
    5465,
    expect.stringMatching(/myself.* 3-5460 \[0->-/),
  ]);
  const { code, text } = await trib(...line);
  expect([code, slotsOf(target)], text).toEqual([0, 5466]);
});

describe('The dry run of a repeated reshard', () => {
  async function stopped() {
    const scene = await startScene(0);
    const { source, target, third, stateDir } = scene;
    const line = ['reshard', third.address, '--from', source.address, '--to', target.address, '--slots=300'];
    await stop([...line, ...slowly], atBatch(target), 'SIGINT');
    const state = () =>
      readdirSync(stateDir)
        .filter((name) => name.endsWith('.json'))
        .map((name) => [name, readFileSync(join(stateDir, name), 'utf8')]);
    return { ...scene, line, state };
  }

  it('shows the plan that runs, and changes no saved plan', async () => {
    const { target, line, state } = await stopped();
    const [saved, left] = [state(), 5762 - slotsOf(target)];
    const dry = await trib(...line, '--dry-run');
    expect([dry.code, state(), left < 300]).toEqual([0, saved, true]);
    const { json } = await trib(...line);
    expect([json.plan, json.slots, json.findings]).toEqual([dry.json.plan, left, []]);
  });

  it('writes that plan to its file', async () => {
    const { target, line } = await stopped();
    const file = join(world().dir, 'rest.json');
    const dry = await trib(...line, '--dry-run', '--plan', file);
    expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual(dry.json.plan);
    expect([(await trib('apply', file)).code, slotsOf(target)]).toEqual([0, 5762]);
  });
});

describe('A request that somebody undoes before its run ends', () => {
  it('fails with the command that finishes it', async () => {
    const { cluster, source, third, other, target } = await startScene(0);
    await other.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
    const struck = strike(atStep('wait-agreement'), () => other.call('CLUSTER', 'REPLICATE', target.id));
    const { code, json } = await trib('replicate', third.address, other.address, source.address).finally(
      struck,
    );
    expect([code, json.error?.reason, json.changed]).toEqual([1, 'request-unmet', true]);
    await cluster.untilQuiet();
    const advised = await trib(...json.error.next[0].command.slice(1));
    expect([advised.code, follows(other, source)], advised.text).toEqual([0, true]);
  });

  it('exits with 3 if no node answers at the end', async () => {
    const { cluster, replica, third } = await startScene(0);
    const struck = strike(endOfSteps, () => Promise.all(cluster.all.map((node) => node.crash())));
    const { code, text } = await trib('del-node', third.address, replica.address).finally(struck);
    expect([code, text]).toEqual([3, expect.stringContaining('cannot check the result')]);
  });

  it('fails for apply if a member of its file dies', async () => {
    const { cluster, replica, source } = await startScene(0);
    const file = join(world().dir, 'cluster.yaml');
    const lineOf = (node: Server) =>
      `  - { address: "${node.address}"${node === source ? ', weight: 0.9' : ''} }\n`;
    writeFileSync(file, `replicas: 1\nnodes:\n${cluster.members.map(lineOf).join('')}`);
    const struck = strike(endOfSteps, () => replica.crash());
    const { code, text } = await trib('apply', file).finally(struck);
    expect([code, text]).toEqual([1, expect.stringContaining(`${replica.address} does not answer`)]);
  });
});
