/** What a terminal shows during a wait, and at the question after it. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import { openTerminal, type Terminal } from '../../helpers/programs/terminal.ts';
import { type LiveCluster, startAlone } from '../../helpers/servers/clusters.ts';
import { needs } from '../../helpers/servers/engines.ts';

describe('a wait on a terminal', needs('redis-server'), () => {
  let live: LiveCluster;
  let terminal: Terminal;
  beforeAll(async () => {
    live = await startAlone(6, { engine: 'redis-server' });
    terminal = await openTerminal({ columns: 100 });
    await trib(['create', ...live.addresses.slice(0, 3), '--yes']);
  });
  afterAll(async () => {
    await terminal?.close();
    await live?.stop();
  });

  it('leaves the questions of --cluster reshard alone, which come below the IDs of the masters', async () => {
    await terminal.start(
      `trib --cluster add-node ${live.addresses[3]} ${live.seed} >/dev/null; trib --cluster reshard ${live.seed}`,
    );
    await terminal.see(`Waiting: ${live.addresses[3]}`);
    await terminal.see('How many slots');
    const hasSpinner = !(await terminal.showsCursor());
    await terminal.press('10', 'Enter');
    const screen = await terminal.see(/10\nWhat is the receiving node ID\?$/);
    await terminal.press('C-d');
    await terminal.ended();
    expect([hasSpinner, screen.includes('Waiting')]).toEqual([false, false]);
    const [above = ''] = screen.split('How many slots');
    for (const [at, address] of live.addresses.slice(0, 4).entries())
      expect(above).toContain(`${live.idOf(at)} ${address}`);
  });

  it('names the replica that is not connected yet', async () => {
    const [master, replica] = live.addresses.slice(4);
    // The copy must not be over before the screen is read.
    for (const at of [4, 5]) await live.call(at, 'CONFIG', 'SET', 'repl-diskless-sync-delay', 30);
    await terminal.start(`trib scale ${live.seed} --add ${master},${replica} --replicas 1 --yes`);
    const screen = await terminal.see(/Waiting: .*(is behind|it is)/);
    await terminal.press('C-c');
    await terminal.ended();
    expect(screen).toMatch(new RegExp(`Waiting: (${master}|${replica}) is behind: it is not`));
  });
});
