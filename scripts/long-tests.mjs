// Runs a long search, of which the tiers have a sample: npm run test:long -- NAME [ARGUMENT...]
// Without a name, lists the searches.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/**
 * A search is NAME.ts in test/sim/searches or test/e2e/searches, with these `args`, or a run of `vitest` in
 * which `env` widens the sample.
 * `install`: the arguments with which scripts/install-servers.sh installs its servers.
 */
const searches = {
  abandoned: {
    does: 'interrupts 500 moves, lets deletions, clean restarts, planned failovers and other commands follow, and looks for alarms',
    args: '[RUNS [SEED [logs|packets|twice]]]',
  },
  caches: {
    does: 'moves the slots of a full cache, and of records among cached pages, 20 times with each engine',
    env: { TRIB_SEEDS: '20' },
    vitest: ['test/e2e/moves/caches.'],
  },
  'clean-restarts': {
    does: 'restarts the targets of 500 moves cleanly, beside a client that deletes and overwrites the moved keys',
    args: '[RUNS [SEED [logs|packets|twice]]]',
  },
  'damaged-journals': {
    does: 'cuts, removes or damages a file of the journal in 400 moves, and lets their target crash',
    args: '[RUNS [SEED [logs|packets|twice]]]',
  },
  clusters: {
    does: 'starts and stops 1000 clusters of trib/testing in one process, which must keep nothing of them',
    env: { TRIB_CLUSTERS: '1000' },
    vitest: ['test/testing/many-clusters.'],
  },
  commands: {
    does: 'sends random commands to redis-server and a node, and reduces a difference to the shortest sequence',
    args: '[ROUNDS [SEED]]',
  },
  crash: {
    does: 'kills trib at any packet of a move or a change of members, then runs resume or fix',
    args: '[RUNS [SEED]]',
  },
  cutovers: {
    does: 'lets 300 operators sync, cut over, release and go back under faults, and looks for undone writes',
    args: '[RUNS [SEED [packets|twice]]]',
  },
  elections: {
    does: 'runs the state machines of the cluster bus and of Sentinel through failures',
    args: '[RUNS [SEED [bus|sentinel]]]',
  },
  failovers: {
    does: 'kills masters while slots move',
    args: '[RUNS [SEED]]',
  },
  hazards: {
    does: 'runs each command against full, lagging and restricted targets, and 50 seeds on healthy ones',
    env: { TRIB_HAZARDS: 'all', TRIB_SEEDS: '50' },
    vitest: ['test/preflight/hazards.', 'test/engine/healthy.'],
  },
  healthy: {
    does: 'takes 1000 simulated clusters through commands beside an ordinary application, and looks for false alarms',
    args: '[RUNS [SEED]]',
  },
  quiet: {
    does: 'does the same with five clusters of each of three real servers',
    env: { TRIB_QUIET: '15' },
    vitest: ['--project', 'servers', 'test/e2e/clusters/back-to-back', '-t', 'no alarm'],
  },
  hosts: {
    does: 'takes clusters through their life on hosts with several addresses and TLS settings, in network namespaces',
    args: '[PATTERN]',
  },
  installs: {
    does: 'installs trib in a new project, from npm pack and from git, and runs test runners and TypeScript there',
    env: { TRIB_INSTALLS: 'all' },
    vitest: ['test/e2e/stability/user-project.'],
  },
  kubernetes: {
    does: 'takes the StatefulSet of examples/kubernetes.yaml through its events, on pods that are network namespaces',
    args: '[PATTERN]',
  },
  keys: {
    does: 'does the main job and all other operations with 100,000 keys',
    env: { TRIB_KEYS: '100000' },
    vitest: ['test/e2e/moves/main-job.', 'test/e2e/moves/all-operations.'],
  },
  kills: {
    does: 'kills nodes that save an append only file or RDB files under load',
    env: { TRIB_KILLS: 'all' },
    vitest: ['test/node/persistence/aof/kills.', 'test/node/persistence/saves-killed.'],
  },
  lives: {
    does: 'takes 200 clusters, with drawn servers and settings, from create to del-node, and compares every key',
    args: '[RUNS [SEED [AT_ONCE]]]',
  },
  losses: {
    does: 'moves 20,000 keys under writes, to a target that drops 5% of them or to a healthy one',
    args: '[RUNS [SEED]]',
  },
  members: {
    does: 'lets each machine of a shard fail in each way at each request of add-node, del-node, replace-node, replicate and apply',
    args: '[EVERY [SEED [PATTERN]]], or CASE [logs|packets]',
  },
  promotions: {
    does: 'lets each kind of failure strike at each packet of a planned failover, and looks for undone writes',
    args: '[EVERY [SEED [PATTERN]]], or CASE [logs|packets]',
  },
  moves: {
    does: 'lets each machine of a small move fail in each way at each request of trib, on each family of servers',
    args: '[EVERY [SEED [PATTERN]]], or CASE [logs|packets]',
  },
  networks: {
    does: 'runs each command behind a load balancer, forwarded ports and a proxy, and beside another cluster',
    env: { TRIB_NETWORKS: 'all' },
    vitest: ['test/e2e/networks/every-command.'],
  },
  ordinary: {
    does: 'lets up to three ordinary events happen before, during and after each of 500 moves, and looks for false alarms',
    args: '[RUNS [SEED [logs|packets|twice]]]',
  },
  outages: {
    does: 'causes one to three faults, follows the advice of trib check, and counts the keys',
    args: '[RUNS [SEED]]',
  },
  pairs: {
    does: 'runs each command that changes a cluster right after each other one, on servers with their default settings',
    env: { TRIB_PAIRS: 'all' },
    vitest: ['--project', 'servers', 'test/e2e/clusters/back-to-back'],
  },
  creates: {
    does: 'creates 500 clusters with replicas, five at a time',
    env: { TRIB_CREATES: '500' },
    vitest: ['--project', 'servers', 'test/e2e/clusters/back-to-back', '-t', 'create succeeds'],
  },
  patches: {
    does: 'installs early patch levels of Redis and Valkey, and runs every command on a cluster of each',
    install: ['--early'],
    env: { TRIB_PATCHES: 'early' },
    vitest: ['--project', 'servers', 'test/e2e/every-command/'],
  },
  rdb: {
    does: 'damages each byte of payloads of every type',
    env: { TRIB_RDB_DAMAGE: 'all' },
    vitest: ['test/protocol/rdb/collections.'],
  },
  refusals: {
    does: 'makes each command of each operation fail on each node: denied once, for good, with a lost reply, LOADING and BUSY',
    args: '[RUNS [SEED]]',
  },
  repeats: {
    does: 'stops each command that changes slots, roles or members at each of its changes, repeats it, and compares the end with that of a run that was not stopped',
    args: '[EVERY [SEED [PATTERN]]], or CASE [logs|packets]',
  },
  requests: {
    does: 'gives random command lines to 500 simulated clusters, stops and repeats some, and compares the nodes with each request',
    args: '[RUNS [SEED [logs|packets|twice]]]',
  },
  ring: {
    does: 'lets redis-cli move slots round three masters while trib moves them back, and looks for every key',
    args: '[ROUNDS [SLOTS [LOOPS]]]',
  },
  settings: {
    does: 'kills trib config set after each command, also in a rollback and a change of the password, and finishes it',
    env: { TRIB_CRASH_POINTS: 'all' },
    vitest: ['test/operations/settings/kills.'],
  },
  sim: {
    does: 'takes 3000 simulated clusters through ten commands each, beside an application and under faults',
    args: '[RUNS [SEED [logs|packets|twice]]]',
  },
  starts: {
    does: 'starts six copies of create --if-not-exists before their servers, in 20 orders, and kills one in ten',
    env: { TRIB_STARTS: '20' },
    vitest: ['test/e2e/clusters/start-up.'],
  },
  states: {
    does: 'repairs every inconsistent state of a slot',
    env: { TRIB_STATES: 'all' },
    vitest: [
      'test/operations/fix-states.',
      'test/operations/fix-beside-redis-cli.',
      'test/operations/fix-under-way.',
    ],
  },
  sync: {
    does: 'syncs 200 clusters under writes, failovers, reshards and kill -9, and compares both sides',
    args: '[RUNS [SEED [packets|twice]]]',
  },
  remedies: {
    does: 'follows each remedy of check on healthy clusters of up to six shards and hosts, and verifies that its finding ends',
    args: '[1 SEED PATTERN], or CASE [logs|packets]',
  },
  ways: {
    does: 'gives ordinary command lines to troubled clusters, follows the advice of each refusal, and looks for dead ends and harm',
    args: '[1 SEED PATTERN], or CASE [logs|packets]',
  },
};

function list() {
  const lines = Object.entries(searches).map(([name, { does, args }]) =>
    [`  ${name.padEnd(10)} ${does}`, args].filter(Boolean).join('; takes '),
  );
  return `Usage: npm run test:long -- NAME [ARGUMENT...]\n\n${lines.join('\n')}\n`;
}

function fileOf(name) {
  const simulated = `test/sim/searches/${name}.ts`;
  return existsSync(new URL(`../${simulated}`, import.meta.url)) ? simulated : `test/e2e/searches/${name}.ts`;
}

/** Runs a program in the folder of this project, and ends this process if it fails. */
function run(program, args, env = {}) {
  const { status } = spawnSync(program, args, {
    cwd: fileURLToPath(new URL('..', import.meta.url)),
    env: { ...process.env, ...env },
    stdio: 'inherit',
  });
  if (status !== 0) process.exit(status ?? 1);
}

const [name, ...args] = process.argv.slice(2);
if (name === undefined) {
  process.stdout.write(list());
} else if (!Object.hasOwn(searches, name)) {
  process.stderr.write(`There is no search named "${name}".\n${list()}`);
  process.exitCode = 2;
} else {
  const { install, vitest, env } = searches[name];
  if (install !== undefined) run('scripts/install-servers.sh', install);
  run(process.execPath, ['scripts/build.mjs']);
  if (vitest === undefined) run(process.execPath, [fileOf(name), ...args]);
  else
    run(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...vitest, ...args], {
      ...env,
      TRIB_LONG: '1',
    });
}
