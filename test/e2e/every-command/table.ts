/**
 * Every command that connects, with the variants that send other commands to the servers. The rows run in this order on
 * one cluster: nodes 0 to 2 are its masters at first, and nodes 3 to 5 their replicas.
 */
import { expect } from 'vitest';
import { expectNoErrors } from '../../helpers/data/intact.ts';
import { textsOf } from '../../helpers/servers/clusters.ts';
import { isRedis6 } from '../../helpers/servers/engines.ts';
import { commands, members } from './commands.ts';
import { loadEveryType } from './data.ts';
import type { Exit, Row } from './row.ts';
import { added, type Keys, replacement, type Site } from './site.ts';
import {
  addJob,
  after,
  busyPrefix,
  busySlot,
  countLoad,
  deleteBusyKeys,
  delivers,
  hasRole,
  line,
  openSlot,
  owns,
  paceMove,
  queue,
  restartNodes,
  resumeMove,
  rollBack,
} from './uses.ts';

const row = (name: string, exit: Row['exit'], use: Row['use'], more: Partial<Row> = {}): Row => ({
  name,
  exit,
  use,
  ...more,
});

const without = (keys: Keys['cluster'], isGone: (key: string) => boolean): Keys['cluster'] =>
  new Map([...keys].filter(([key]) => !isGone(key)));

const deleted = (...prefixes: string[]): Partial<Row> => ({
  changes: ({ cluster }) => ({
    cluster: without(cluster, (key) => prefixes.some((prefix) => key.startsWith(prefix))),
  }),
});
const calm: Partial<Row> = { isCalm: () => true };
const copiedToSecond: Partial<Row> = { changes: ({ cluster }) => ({ second: cluster }) };
const copiedFromSecond: Partial<Row> = {
  changes: ({ second }) => ({ cluster: second }),
  withoutConsumers: true,
};

/** Redis 6.0 cannot pause only writes. */
const cutsOver = ({ engine }: Site): Exit[] => [engine === 'redis-6' ? [5, /needs Redis 6.2/] : 0];
const showsHeat = ({ engine }: Site): Exit[] => [
  /^(valkey|redis-8\.)/.test(engine) ? 0 : [1, /requires Valkey 8.0 or Redis 8.2/],
];

/** The proxies of a newer server change the format of some keys in replies, but not in a snapshot. */
const findsEqual = ({ looksNewer }: Site): Exit[] => [
  looksNewer
    ? [1, /keys whose bytes differ, in a format that trib cannot read.*The other keys are equal/s]
    : 0,
];

const findsHottest = ({ engine }: Site): Exit[] => [/^redis-8\.[68]/.test(engine) ? 0 : [1, /--monitor/]];

/** The nodes that are members after the last removal. */
const remaining = [0, 1, 3, 4, 5];

const reading: readonly Row[] = [
  row('check', 0, commands.check),
  row('info', 0, commands.info),
  row('nodes', 0, commands.nodes),
  row('slots', 0, commands.slots),
  row('slots --heat', showsHeat, after(countLoad, line('slots CLUSTER --heat --measure 1s'))),
  row('wait', 0, commands.wait),
  row('watch --once', 0, commands.watch),
  row('pace', 0, commands.pace),
  row('export', 0, commands.export),
  row('diff', 0, commands.diff),
  row('locate', 0, commands.locate, { writesKeys: true }),
  row('keys', 0, commands.keys),
  row('keys --hottest', findsHottest, line('keys CLUSTER --hottest 3 --measure 1')),
  row('keys --monitor', 0, line('keys CLUSTER --hottest 3 --monitor --measure 1')),
  row('top', 0, commands.top),
  row('slowlog', 0, commands.slowlog),
  row('clients', 0, commands.clients),
  row('rebalance --by memory', 0, line('rebalance CLUSTER --by memory --dry-run')),
];

const settings: readonly Row[] = [
  row('call', 0, commands.call),
  row('config set', 0, commands.config),
  row('config diff', 0, line('config diff CLUSTER')),
  row(
    'acl sync',
    0,
    after(
      ({ live }) => live.call(0, 'ACL', 'SETUSER', 'shop', 'on', '>secret', '~*', '+@read'),
      line('acl sync CLUSTER --from #0 --yes', async ({ live }) =>
        expect((await textsOf(live, 'ACL', 'USERS')).filter((users) => users.includes('shop'))).toHaveLength(
          members,
        ),
      ),
    ),
  ),
  row('acl diff', 0, (site) => {
    const { words, afterSuccess } = commands.acl(site);
    return {
      words,
      async afterSuccess(ran) {
        afterSuccess(ran);
        // Later rows would copy this user to new nodes, which the documented administrator may not do.
        if (site.hasAdministrator) await textsOf(site.live, 'ACL', 'DELUSER', 'shop');
      },
    };
  }),
];

const toSecond = 'sync SECOND --from CLUSTER --replace-target --start-over --yes';
const fromSecond = 'sync CLUSTER --from SECOND --replace-target --start-over --yes';
/** The command must bring these keys back. */
const loseKeys = (site: Site) => deleteBusyKeys(site, '*');
const loseSomeKeys = (site: Site) => deleteBusyKeys(site, 'all:1*');

const copying: readonly Row[] = [
  row('create', 0, commands.create),
  row('create --reset', 0, (site) => {
    const use = commands.create(site);
    return { ...use, words: [...use.words, '--reset'] };
  }),
  row('delete-keys', 0, commands['delete-keys'], { writesKeys: true, ...deleted('{c}old') }),
  row('backup', 0, line('backup CLUSTER DIR/backup')),
  row('verify with a backup', findsEqual, line('verify CLUSTER --from DIR/backup --ttl-tolerance 1s')),
  row('restore', 0, after(loseKeys, line('restore DIR/backup CLUSTER --replace --functions --yes'))),
  row('import --copy', 0, line('import CLUSTER --from OUTSIDE --copy --yes'), {
    changes: ({ cluster, outside }) => ({ cluster: new Map([...cluster, ...outside]) }),
  }),
  row(
    'import of a job for a blocked consumer',
    0,
    after(
      (site) => addJob(site, 'outside', 'imported'),
      line('import CLUSTER --from OUTSIDE --replace --yes', delivers('imported')),
    ),
    {
      changes: () => ({ outside: new Map() }),
    },
  ),
  row('sync --once as the source', 0, line(`${toSecond} --once --functions`), copiedToSecond),
  row('verify', findsEqual, line('verify SECOND --from CLUSTER --functions --ttl-tolerance 1s')),
  row('sync --cutover as the source', cutsOver, line(`${toSecond} --cutover`), {
    ...copiedToSecond,
    locks: true,
  }),
  row('sync --release as the source', 0, line('sync --from CLUSTER --release')),
  row('sync --cutover as the target', cutsOver, after(loseKeys, line(`${fromSecond} --cutover`)), {
    ...copiedFromSecond,
    writesKeys: true,
  }),
  row('sync --release as the target', 0, line('sync --from SECOND --release')),
  row(
    'sync --once as the target',
    0,
    after(loseKeys, line(`${fromSecond} --once --functions`)),
    copiedFromSecond,
  ),
];

/** The first row opens a slot with keys on both ends, and the last one closes it. */
const withOpenSlot: readonly Row[] = [
  row('check', [1, /migrating/], after(openSlot, line('check CLUSTER --search-multiple-owners'))),
  row('locate', 0, line(`locate CLUSTER ${busyPrefix}all:0 ${busyPrefix}all:1`)),
  row('keys --biggest', 0, line('keys CLUSTER --biggest 3', /all:8/)),
  row('keys --by-prefix', 0, line('keys CLUSTER --by-prefix', /key:/)),
  row('keys --no-ttl', 0, line(`keys CLUSTER --no-ttl --type hash --match ${busyPrefix}*`, /all:14/)),
  row(
    'delete-keys --dry-run',
    0,
    line(`delete-keys CLUSTER --match ${busyPrefix}* --dry-run`, /\(2\d keys, /),
  ),
  row('sync --once as the source', 0, line(`${toSecond} --once`), copiedToSecond),
  row('verify', findsEqual, line('verify SECOND --from CLUSTER --ttl-tolerance 5s')),
  row('verify as the target', findsEqual, line('verify CLUSTER --from SECOND --ttl-tolerance 5s')),
  row('sync --once as the target', 0, after(loseSomeKeys, line(`${fromSecond} --once`)), copiedFromSecond),
  row('backup', [5, /open/], line('backup CLUSTER DIR/open')),
  row('restore', 0, after(loseSomeKeys, line('restore DIR/backup CLUSTER --replace --yes'))),
  row(
    'delete-keys',
    0,
    line(`delete-keys CLUSTER --match ${busyPrefix}all:[23] --yes`),
    deleted(`${busyPrefix}all:2`, `${busyPrefix}all:3`),
  ),
  // Waits in vain for the slot to close, and leaves the keys on the source.
  row(
    'import',
    [6, /ASK/],
    after(
      ({ source }) => loadEveryType(source.port, `${busyPrefix}new:`),
      line('import CLUSTER --from OUTSIDE --yes'),
    ),
    { writesKeys: true },
  ),
  row('resume --forget', 0, line('resume CLUSTER --forget --yes', /Deleted plans: .*import/)),
  row('reshard', [5, /open/], line('reshard CLUSTER --range 0 --to #2 --yes')),
  row('fix --roll-back', 0, rollBack),
].map((each) => ({ ...each, name: `${each.name}, with an open slot` }));

/** The writes of these wake a blocked client. */
const waking: readonly Row[] = [
  row(
    'restore of a job for a blocked consumer',
    0,
    after(
      (site) => addJob(site, 'second', 'saved'),
      after(
        'backup SECOND DIR/jobs',
        line(`restore DIR/jobs CLUSTER --match ${queue} --yes`, delivers('saved')),
      ),
    ),
    { writesKeys: true },
  ),
  // The second cluster still has that job. trib may refuse a target with blocked clients.
  row('sync of a job for a blocked consumer', () => [0, 5], line(`${fromSecond} --once --match ${queue}`)),
];

const moving: readonly Row[] = [
  row('reshard', 0, commands.reshard, calm),
  row('rebalance', 0, commands.rebalance, calm),
  row(
    'apply',
    0,
    after(
      `reshard CLUSTER --range ${busySlot}-${busySlot + 1} --to #1 --dry-run --plan DIR/plan.json`,
      line('apply DIR/plan.json CLUSTER --yes', owns(1, busySlot)),
    ),
  ),
  row(
    'fix',
    0,
    after(
      openSlot,
      line('fix CLUSTER --yes', (site) => expectNoErrors(site.portOf(0))),
    ),
  ),
  row('pace --rate', 0, paceMove),
  // The statistics of Redis 6 cannot show that the last MIGRATE has succeeded, so trib warns there.
  row('resume', 0, resumeMove, { isCalm: ({ engine }) => !isRedis6(engine) }),
];

/** By its port, since its removal has given it a new ID. */
const addedHas =
  (slots: number | undefined) =>
  async ({ live }: Site): Promise<void> => {
    const { nodes } = await live.topology();
    expect(nodes.find(({ address }) => address.port === live.ports[added])?.slotCount).toBe(slots);
  };

const membership: readonly Row[] = [
  row('set-timeout', 0, commands['set-timeout']),
  row('failover', 0, commands.failover),
  row('failover --takeover', 0, line('failover CLUSTER #0 --takeover --yes', hasRole(0, 'master'))),
  row(
    'add-node',
    0,
    line(`add-node #${added} CLUSTER --replica --master-id #2 --yes`, hasRole(added, 'replica')),
  ),
  row('replicate', 0, line(`replicate CLUSTER #${added} #0 --yes`, hasRole(added, 'replica'))),
  row('del-node', 0, line(`del-node CLUSTER #${added} --yes`, hasRole(added, undefined))),
  // A whole share would move thousands of slots, as e2e/moves/scale.servers.test.ts does.
  row('add-node as a master', 0, line(`add-node #${added} CLUSTER --copy-setup`, addedHas(0))),
  row('reshard to it', 0, line(`reshard CLUSTER --range 100-102 --to #${added} --yes`, addedHas(3))),
  row('scale', 0, line(`scale CLUSTER --remove #${added} --redirect-time 0 --yes`, addedHas(undefined))),
  row('drain', 0, commands.drain),
  row(
    'replace-node',
    0,
    line(`replace-node CLUSTER #2 #${replacement} --copy-setup --yes`, hasRole(replacement, 'master')),
  ),
  row(
    'del-node --drain',
    0,
    line(`del-node CLUSTER #${replacement} --drain --yes`, hasRole(replacement, undefined)),
  ),
  row(
    'restart',
    0,
    // The user of an earlier row was never saved, so the restart would stop at the first node.
    after(
      ({ live }) => Promise.all(remaining.map((index) => live.call(index, 'ACL', 'DELUSER', 'shop'))),
      restartNodes,
    ),
    { restarts: ({ portOf }) => remaining.map(portOf) },
  ),
];

export const table: readonly Row[] = [
  ...reading,
  ...settings,
  ...copying,
  ...withOpenSlot,
  ...waking,
  ...moving,
  ...membership,
];
