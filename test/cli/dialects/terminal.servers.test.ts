/** Drives `trib --cluster` from a shell on a terminal, as an expect script for redis-cli does. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openTerminal, type Terminal } from '../../helpers/programs/terminal.ts';
import { type LiveCluster, startAlone } from '../../helpers/servers/clusters.ts';

let live: LiveCluster;
let terminal: Terminal;
beforeAll(async () => {
  live = await startAlone(3, { engine: 'bundled', nodeTimeoutMs: 1000 });
  terminal = await openTerminal({ columns: 160 });
});
afterAll(async () => {
  await terminal.close();
  await live.stop();
});

async function converse(line: string, ...turns: [question: string, answer: string][]): Promise<number> {
  await terminal.start(line);
  for (const [question, answer] of turns) {
    await terminal.see(question);
    await terminal.press(...(answer.startsWith('C-') ? [answer] : [answer, 'Enter']));
  }
  await terminal.ended();
  return terminal.exitCode();
}

it.each([
  ['no', 1],
  ['C-c', 130],
  ['C-d', 130],
  ['yes', 0],
])('create asks as redis-cli does, and takes %s', async (answer, code) => {
  const question = "Can I set the above configuration? (type 'yes' to accept):";
  expect(await converse(`trib --cluster create ${live.addresses.join(' ')}`, [question, answer])).toBe(code);
});

it('reshard asks as redis-cli does, and again after a wrong answer', async () => {
  const code = await converse(
    `trib --cluster reshard ${live.seed}`,
    ['How many slots do you want to move (from 1 to 16384)?', '10'],
    ['What is the receiving node ID?', 'nobody'],
    ['is not known or not a master, please retry.', live.idOf(0)],
    ['Source node #1:', live.idOf(1)],
    ['Source node #2:', 'done'],
    ['Do you want to proceed with the proposed reshard plan (yes/no)?', 'yes'],
  );
  expect(code).toBe(0);
});

it('-d separates the elements of a reply', async () => {
  expect(await terminal.run(`trib -d = --cluster call ${live.seed} config get appendonly | cat`)).toContain(
    'appendonly=no',
  );
});

it('-x passes bytes that are not text', async () => {
  await terminal.run(`printf '\\377\\000\\376' | trib -x --cluster call ${live.seed} set b`);
  expect(await live.call(0, 'GET', 'b')).toEqual(Buffer.from([255, 0, 254]));
});

it('fix asks as redis-cli does before it covers slots', async () => {
  // The key b is in slot 3300.
  await live.call(0, 'SET', 'b', 'value');
  for (const index of [0, 1, 2]) await live.call(index, 'CLUSTER', 'DELSLOTS', 3300, 3301);
  const line = `trib --cluster fix ${live.seed}`;
  const empty = "Fix these slots by covering with a random node? (type 'yes' to accept):";
  const filled = "Fix these slots by covering with those nodes? (type 'yes' to accept):";
  expect(await converse(line, [empty, 'no'])).toBe(1);
  expect(await converse(line, [empty, 'y'], [filled, 'yes'])).toBe(0);
  expect(await converse(line)).toBe(0);
});
