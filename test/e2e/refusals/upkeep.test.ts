/** Requests that must not pass for a success, and lines that scripts look for. */

import { expect, it } from 'vitest';
import { backup, call, releaseSource } from '../../../src/index.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { run as runProgram, trib, tribScript } from '../../helpers/programs/run.ts';
import { clusterOf, run } from './risks.shared.ts';

it('call, backup and releaseSource change nothing if approve declines, and a read asks nobody', async () => {
  const { nodes, seed } = await clusterOf();
  await nodes[0].call('SET', 'a', '1');
  const declining = { approve: async () => false };
  const results = [
    await call({ seeds: seed, command: ['FLUSHALL'], ...declining }),
    await backup({ seeds: seed, dir: tempDir(), ...declining }),
    await releaseSource({ source: [{ host: '127.0.0.1', port: nodes[0].port }], ...declining }),
    await call({ seeds: seed, command: ['DBSIZE'], ...declining }),
  ];
  expect(results.map(({ outcome }) => outcome)).toEqual(['declined', 'declined', 'declined', 'done']);
  expect(await nodes[0].call('DBSIZE')).toBe(1);
});

it('reshard refuses more slots than its sources have, unless it stands in for redis-cli', async () => {
  const { nodes, seed } = await clusterOf({ masters: 3 });
  const [from, to] = nodes;
  expect(await run(`reshard ${seed} --from ${from.id} --to ${to.id} --slots 6000 --yes`)).toEqual({
    code: 5,
    text: expect.stringMatching(/has only 5461 slots, not 6000.*trib drain/s),
  });
  const line = `--cluster reshard ${seed} --cluster-from ${from.id} --cluster-to ${to.id} --cluster-slots 6000`;
  expect(await run(`${line} --cluster-yes`)).toMatchObject({ code: 0 });
});

it('--cluster refuses to rebalance onto a dead master, and removes it in the words of valkey-cli', async () => {
  const { nodes, seed, cluster } = await clusterOf({ masters: 3, spares: 1 });
  const [spare = nodes[0]] = cluster.spares;
  expect(await run(`add-node ${spare.address} ${seed}`)).toMatchObject({ code: 0 });
  const id = String(await spare.call('CLUSTER', 'MYID'));
  await spare.kill();
  expect(await run(`--cluster rebalance ${seed}`)).toMatchObject({ code: 0 });
  expect(await run(`--cluster rebalance ${seed} --cluster-use-empty-masters`)).toMatchObject({ code: 5 });
  expect(await trib(['--cluster', 'del-node', seed, id])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining(`[OK] Node ${id} removed from the cluster.`),
    stderr: expect.stringMatching(/unable to send CLUSTER RESET.*Connection refused/),
  });
  const masterId = nodes[2].id;
  await nodes[2].kill();
  expect(await run(`--cluster del-node ${seed} ${masterId}`)).toEqual({
    code: 5,
    text: expect.stringContaining('is not empty!'),
  });
});

it('An unknown flag before --cluster is named alone', async () => {
  const { code, text } = await run('--new-flag value --cluster check 127.0.0.1:1');
  expect([code, text]).toEqual([2, expect.stringContaining("'--new-flag'")]);
  expect(text).not.toMatch(/HOST:PORT|address/);
});

it.each([
  [`require(${JSON.stringify(tribScript)})`, ['check']],
  [`require(${JSON.stringify(tribScript.replace('run.js', 'trib-node.js'))})`, []],
  [`require(${JSON.stringify(tribScript.replace('bin/run.js', 'dist/cjs/index.js'))})`, []],
  [`import(${JSON.stringify(tribScript.replace('bin/run.js', 'dist/testing.js'))})`, []],
])('An older Node.js gets a sentence from entry %#', async (load, words) => {
  const script = `Object.defineProperty(process.versions, 'node', { value: '24.16.0' }); ${load}`;
  expect(await runProgram(process.execPath, ['-e', script, 'trib', ...words])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('trib needs Node.js 26 or newer, and this is Node.js 24.16.0.'),
  });
});

it('create names all nodes that it cannot reach', async () => {
  const { seed } = await clusterOf();
  const { code, text } = await run(`create 127.0.0.1:1 127.0.0.1:2 ${seed} --yes`);
  expect([code, text.match(/127\.0\.0\.1:[12]\b/g)]).toEqual([
    3,
    expect.arrayContaining(['127.0.0.1:1', '127.0.0.1:2']),
  ]);
});
