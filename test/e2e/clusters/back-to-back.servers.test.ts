/**
 * Commands that follow each other without a pause, on servers with their default settings. The server tier runs a
 * sample, `npm run test:long -- pairs` all ordered pairs, and `npm run test:long -- creates` many new clusters.
 */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/core/random.ts';
import { type NodeLine, parseNodes } from '../../../src/protocol/text/nodes.ts';
import { alarmsIn, startOrdinaryLoad } from '../../helpers/clients/ordinary.ts';
import { inspectDataset, loadDataset, makeDataset } from '../../helpers/data/dataset.ts';
import { trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startAlone } from '../../helpers/servers/clusters.ts';
import { allEngines, allServers, needs, type TestEngine } from '../../helpers/servers/engines.ts';

const members = 6;
const withDefaults = (count: number, engine: TestEngine): Promise<LiveCluster> =>
  startAlone(count, {
    engine,
    processes: true,
    nodeTimeoutMs: 15_000,
    directives: [['repl-diskless-sync-delay', '5']],
  });

/** What a script knows when it builds its next command line. Node 0 stays a master. */
interface Script {
  readonly live: LiveCluster;
  readonly seed: string;
  readonly spares: string[];
  /** The node that the last command was about. */
  last: string | undefined;
}

/** Chooses the node of the last command if that fits, since it is the least settled. */
async function choose(
  script: Script,
  fits: (line: NodeLine, all: readonly NodeLine[]) => boolean,
): Promise<string> {
  const lines = parseNodes(String(await script.live.call(0, 'CLUSTER', 'NODES')));
  const own = script.live.idOf(0);
  const fitting = lines
    .filter((line) => line.id !== own && line.masterId !== own && fits(line, lines))
    .map(({ port }) => `127.0.0.1:${port}`)
    .sort();
  script.last = fitting.find((address) => address === script.last) ?? fitting[0];
  return script.last ?? 'no node fits';
}

const isMaster = ({ flags }: NodeLine): boolean => flags.includes('master');
const hasSlots = ({ slots }: NodeLine): boolean => slots.length > 0;
const canTakeOver = ({ masterId }: NodeLine, all: readonly NodeLine[]): boolean =>
  all.some((line) => line.id === masterId && hasSlots(line));

function nextSpare(script: Script): string {
  script.last = script.spares.shift();
  return script.last ?? 'no spare';
}

const commands: Record<string, (script: Script) => string | Promise<string>> = {
  create: ({ live }) => `create ${live.addresses.slice(0, members).join(' ')} --replicas 1 --yes`,
  'add-node': (script) => `add-node ${nextSpare(script)} ${script.seed} --yes`,
  'add-node --replica': async (script) => {
    const master = await choose(script, isMaster);
    return `add-node ${nextSpare(script)} ${script.seed} --replica --master-id ${master} --yes`;
  },
  reshard: async (script) =>
    `reshard ${script.seed} --from ${script.seed} --to ${await choose(script, isMaster)} --slots 2000 --yes`,
  rebalance: ({ seed }) => `rebalance ${seed} --use-empty-masters --weight ${seed}=2 --yes`,
  failover: async (script) => `failover ${script.seed} ${await choose(script, canTakeOver)} --yes`,
  drain: async (script) => `drain ${script.seed} ${await choose(script, hasSlots)} --yes`,
  'del-node': async (script) => `del-node ${script.seed} ${await choose(script, () => true)} --drain --yes`,
  'replace-node': async (script) =>
    `replace-node ${script.seed} ${await choose(script, () => true)} ${nextSpare(script)} --yes`,
  backup: ({ seed, live, spares }) =>
    `backup ${seed} ${join(live.dir, `backup-${spares.pop()?.split(':')[1]}`)}`,
  check: ({ seed }) => `check ${seed}`,
};

async function succeed(line: string): Promise<string> {
  const { code, stdout, stderr } = await trib(line.split(' '));
  expect(code, `trib ${line}\n${stdout.slice(-2000)}${stderr}`).toBe(0);
  return stdout + stderr;
}

async function runPair(engine: TestEngine, first: string, second: string): Promise<void> {
  await using live = await withDefaults(members + 2, engine);
  const [seed = ''] = live.addresses;
  const script: Script = { live, seed, spares: live.addresses.slice(members), last: undefined };
  const run = async (name: string) => succeed((await commands[name]?.(script)) ?? name);
  const dataset = first === 'create' ? [] : makeDataset(300, 53, Date.now());
  await run('create');
  if (first !== 'create') {
    await succeed(`wait ${seed} --for replicas`);
    await loadDataset(live.ports[0] ?? 0, dataset);
    await run(first);
  }
  await run(second);
  await succeed(`wait ${seed} --for ok,converged,replicas`);
  expect(await inspectDataset(live.ports[0] ?? 0, dataset)).toMatchObject({ lost: 0, wrong: 0 });
}

const life = [
  'add-node',
  'reshard',
  'add-node --replica',
  'failover',
  'replace-node',
  'drain',
  'del-node',
  'backup',
];

async function liveQuietly(engine: TestEngine, run: number): Promise<void> {
  await using live = await withDefaults(members + 3, engine);
  const script: Script = { live, seed: live.seed, spares: live.addresses.slice(members), last: undefined };
  const alarms: string[] = [];
  const give = async (name: string): Promise<void> => {
    for (const line of [(await commands[name]?.(script)) ?? name, `check ${live.seed}`])
      alarms.push(...alarmsIn(await succeed(line)).map((alarm) => `${name}: ${alarm}`));
  };
  await give('create');
  await loadDataset(live.ports[0] ?? 0, makeDataset(3000, run, Date.now()));
  const slots = Array.from({ length: 50 }, (_, index) => index * 40);
  await using _ = startOrdinaryLoad(live.nodes.slice(0, 1), slots, seededRandom(run), 30);
  for (const name of life) await give(name);
  expect(alarms).toEqual([]);
}

const names = Object.keys(commands);
const pairs =
  process.env['TRIB_PAIRS'] === 'all'
    ? names.flatMap((first) => names.slice(1).map((second) => [first, second] as const))
    : ([
        ['create', 'failover'],
        ['add-node --replica', 'failover'],
        ['add-node', 'reshard'],
      ] as const);

describe.concurrent('With no pause', () => {
  for (const [index, [first, second]] of pairs.entries()) {
    const engine = allServers[index % allServers.length] ?? 'redis-server';
    it(`${second} follows ${first} on ${engine}`, needs(engine), () => runPair(engine, first, second));
  }

  for (let run = 0; run < Number(process.env['TRIB_QUIET'] ?? 0); run++) {
    const engine = allServers[run % allServers.length] ?? 'redis-server';
    it(`a life raises no alarm on ${engine}, seed ${run}`, needs(engine), () => liveQuietly(engine, run));
  }

  for (let run = 0; run < Number(process.env['TRIB_CREATES'] ?? 0); run++) {
    const engine = allEngines[run % allEngines.length] ?? 'bundled';
    it(`create succeeds on ${engine}, run ${run + 1}`, needs(engine), async () => {
      const live = await withDefaults(members, engine);
      await succeed(`create ${live.addresses.join(' ')} --replicas 1 --yes`).finally(live.stop);
    });
  }
});
