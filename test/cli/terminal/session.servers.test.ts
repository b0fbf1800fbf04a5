import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loadDataset, makeDataset } from '../../helpers/data/dataset.ts';
import { openTerminal, steady, type Terminal } from '../../helpers/programs/terminal.ts';
import { type LiveCluster, startAlone, textAt } from '../../helpers/servers/clusters.ts';
import { needs } from '../../helpers/servers/engines.ts';

/** Replaces counts that depend on when Ctrl-C arrived. */
function withoutCounts(screen: string): string {
  return screen.replace(
    /^( {2}Stopped:|Unfinished:|Finish the plan:| {2}. move |. Moved|Data:).*(?:\n {6}.*)?$/gm,
    (line) =>
      line
        .replace(/\n +/, ' ')
        .replace(/\d+(?= slots| keys| left| of | sent| found)/g, 'N')
        .replace(/\d{4}-\d\d-\d\d \d\d:\d\d/, 'TIME'),
  );
}

/** Removes the hint that appears only while a move takes longer. */
function withoutHint(screen: string): string {
  return screen.replace(/^. Press p .* --max-pause\.\n/m, '');
}

/** Replaces the clock and the measurements of `trib watch` by zeros, in the same columns. */
function withoutMeasurements(screen: string): string {
  const zeros = (measured: string): string => measured.replace(/\d/g, '0');
  return screen
    .replace(/\d\d:\d\d:\d\d/g, zeros)
    .replace(/[\d.]+ MB/g, (size) => '0.0 MB'.padStart(size.length))
    .replace(/\d+ ops\/s/g, (rate) => '0 ops/s'.padEnd(rate.length))
    .replace(/(?<=MB +)\d+(?= )(?! ops)/g, (rate) => '0'.padStart(rate.length));
}

/**
 * Removes the moment without a master, which `trib watch` sees only if it asks the nodes just then, and the empty lines
 * that fill the screen.
 */
function withoutOutage(screen: string): string {
  return screen
    .replace(/^\S+ {2}(The cluster serves clients again|Nodes refuse clients: .*)\.\n/gm, '')
    .replace(/\n{2,}/g, '\n\n');
}

/**
 * Compares the terminal after each step of a session with a saved screen. `npx vitest run test/cli/terminal --update` updates
 * the screens.
 */
describe.each([80, 120])('a session of %i columns', needs('redis-server'), (columns) => {
  let live: LiveCluster;
  let terminal: Terminal;
  beforeAll(async () => {
    live = await startAlone(7, { engine: 'redis-server', nodeTimeoutMs: 1000 });
    terminal = await openTerminal({ columns });
  });
  afterAll(async () => {
    await terminal?.close();
    await live?.stop();
  });

  const keeps = (screen: string, name: string): Promise<void> =>
    expect(`${steady(withoutHint(screen), live, terminal)}\n`).toMatchFileSnapshot(
      `../../fixtures/screens/${columns}/${name}.txt`,
    );
  const call = async (index: number, ...command: (string | number)[]): Promise<void> => {
    await textAt(live.ports[index] ?? 0, ...command);
  };

  it('checks a lone node and creates a cluster', async () => {
    await keeps(await terminal.run(`trib check ${live.seed}`), '01-check-lone-node');
    await terminal.start(`trib create ${live.addresses.slice(0, 6).join(' ')} --replicas 1 --wait`);
    await terminal.see('Can I set the above configuration?');
    await terminal.press('y', 'Enter');
    await keeps(await terminal.ended(), '02-create');
    await terminal.run(`trib wait ${live.seed} --for ok,converged,replicas`);
    await keeps(await terminal.run(`trib check ${live.seed}`), '03-check');
    await keeps(withoutMeasurements(await terminal.run(`trib nodes ${live.seed}`)), '04-nodes');
    await keeps(withoutMeasurements(await terminal.run(`trib info ${live.seed}`)), '05-info');
  });

  it('moves slots, stops after Ctrl-C and resumes', async () => {
    await loadDataset(live.ports[0] ?? 0, makeDataset(5000, 1, Date.now()));
    const [from = '', to = ''] = live.addresses;
    const reshard = `trib reshard ${live.seed} --from ${from} --to ${to} --slots 1000`;
    await terminal.start(`${reshard} --rate 100`);
    await terminal.see('Do you want to proceed with the proposed reshard plan?');
    await terminal.press('y', 'Enter');
    await keeps(await terminal.see(/%.* left/), '06-reshard');
    await terminal.press('C-c');
    await keeps(withoutCounts(await terminal.ended()), '07-reshard-stopped');
    expect(terminal.exitCode()).toBe(130);
    const resumed = await terminal.run(`trib resume ${live.seed} --yes`);
    await keeps(withoutCounts(resumed), '08-resume');
  });

  it('pauses a move and changes its rate', async () => {
    const [from = '', to = ''] = live.addresses;
    await terminal.start(`trib reshard ${live.seed} --from ${to} --to ${from} --slots 1000 --rate 50 --yes`);
    await terminal.see(/^. Press p .* --max-pause\.$/m);
    await terminal.press('p');
    await keeps(await terminal.see(/%.* paused/), '09-paused');
    await terminal.press('-', 'p');
    await keeps(await terminal.see(/%.* at most 20 keys/), '10-new-rate');
    await terminal.press(...Array.from({ length: 20 }, () => '+'));
    await keeps(await terminal.ended(), '11-moved-back');
  });

  it('adds a node, rebalances and removes the node', async () => {
    const added = live.addresses[6] ?? '';
    const swapped = await terminal.run(`trib add-node ${live.seed} ${added}`);
    expect(swapped).toContain('is not part of a cluster.');
    expect(swapped).toContain('Usage: trib add-node NEW_HOST:PORT EXISTING_HOST:PORT');
    await keeps(await terminal.run(`trib add-node ${added} ${live.seed}`), '12-add-node');
    await terminal.resize(columns, 24);
    await terminal.start(`trib rebalance ${live.seed} --use-empty-masters --yes --rate 50`);
    // The keys of all three sources.
    await keeps(
      await terminal.see(/%.*\/1252 keys/).then((screen) => screen.replace(/(?<=keys) .* left$/, '')),
      '13-rebalance-running',
    );
    await terminal.press(...Array.from({ length: 20 }, () => '+'));
    await keeps(await terminal.ended(), '13-rebalance');
    await terminal.resize(columns, 50);
    await keeps(await terminal.run(`trib del-node ${live.seed} ${added} --drain --yes`), '14-del-node');
  });

  it('checks and repairs a broken cluster', async () => {
    for (const slot of [5, 6, 7]) {
      await call(1, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', live.idOf(0));
      await call(0, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', live.idOf(1));
    }
    // The owner first: the others would learn from it that it still has the slot.
    for (const index of [2, 0, 1]) await call(index, 'CLUSTER', 'DELSLOTS', 16_383);
    await keeps(await terminal.run(`trib check ${live.seed}`), '15-check-broken');
    await keeps(await terminal.run(`trib fix ${live.seed} --yes`), '16-fix');
    const setNodeTimeout = (ms: number) =>
      Promise.all([0, 1, 3, 4, 5].map((index) => call(index, 'CONFIG', 'SET', 'cluster-node-timeout', ms)));
    // The screen is from before the other masters notice the failure, and trib can take over a second to start.
    await setNodeTimeout(20_000);
    await live.kill(2);
    const away = await terminal.run(`trib check ${live.seed}`);
    await setNodeTimeout(1000);
    await keeps(away, '17-check-master-away');
  });

  it('watches a failover', async () => {
    await terminal.run(`trib wait ${live.seed} --for ok`);
    await terminal.start(`trib watch ${live.seed}`);
    await terminal.see('q: quit');
    await live.kill(1);
    await terminal.see('took over from');
    await terminal.see(`Node ${live.addresses[1]} is unreachable`);
    // The last problem, once the new master serves clients.
    const settled = await terminal.see(/Masters without a replica: \S+, \S+\.\s+events/);
    await keeps(withoutOutage(withoutMeasurements(settled)), '18-watch-failover');
    await terminal.press('q');
    await terminal.ended();
    expect(terminal.exitCode()).toBe(0);
  });
});
