/** The scenes of the pages for new users and contributors. */
import { addresses, createCluster, type Scene, type Scenes } from '../scene.ts';

const pids = /(?<= ok +)\d+(?= {2})/g;
/** A move raises the epoch of its target once or several times. */
const epochs = /(?<= {2})\d+$/gm;
const memory = /[\d.]+ (?:bytes|[kM]B)/g;
const ids = /\b[\da-f]{8}\b/g;
const sizes = /\d+ bytes/g;

const pidOf7002 = `"$(redis-cli -p 7002 info server | sed -n 's/^process_id:\\([0-9]*\\).*/\\1/p')"`;
const hasHighestEpoch = (address: string): string =>
  `redis-cli -p 7000 cluster nodes | grep master | sort -n -k 7 | tail -n 1 | grep ${address}@`;

/** The page starts all its servers itself. */
const tutorialScene: Scene = {
  engine: 'bundled',
  steps: {
    'trib up --detach': { varies: [pids] },
    'trib locate key:24': { varies: [sizes] },
    // The table has the key counts of replicas, which follow their masters asynchronously.
    'trib nodes': { before: ['trib wait --for converged,replicas'], varies: [memory, ids], columns: 80 },
    'trib status': { varies: [pids] },
    'kill -9 PID': { words: { PID: pidOf7002 } },
    'trib nodes @local': { varies: [epochs, memory, ids], columns: 80 },
    'trib up --detach --quiet': { before: [hasHighestEpoch('127.0.0.1:7003')], restarts: true },
    'trib locate key:3': { varies: [sizes] },
    'trib check': { code: 1 },
  },
};

const installing = {
  'npm ci && npm pack': 'installs packages, which needs the network',
  'npm install --global ./trib-3.0.0.tgz': 'changes this machine, and needs the network',
};
const longRun = 'npm run test:long -- installs runs it';

export const startScenes: Scenes = {
  'README.md': {
    notRun: { ...installing, 'npm ci && npm test': 'needs the network; .ci/run runs it' },
    steps: {
      'npm ci && npm run demo': { words: { 'npm ci && npm': 'npm --prefix "$PROJECT"' } },
      'trib reshard 127.0.0.1:7001 --from 127.0.0.1:7001 --to 127.0.0.1:7002 --slots 1000 --yes': {
        before: [
          createCluster(addresses('127.0.0.1', 3, 7001)),
          "trib config set 127.0.0.1:7001 save '3600 1' --yes",
          "seq 20000 | sed 's/.*/set key:& v/' | redis-cli -c -u redis://127.0.0.1:7001",
        ],
      },
    },
  },

  'docs/install.md': {
    steps: {},
    notRun: {
      ...installing,
      'npm install --save-dev ../trib/trib-3.0.0.tgz': 'needs the network',
      'npm install --global "$(npm pack --silent --allow-git=all git+URL)"': longRun,
      'npm install --save-dev --allow-git=root git+URL': longRun,
    },
  },
  'docs/tutorial.md': tutorialScene,
  'docs/performance.md': {
    steps: {},
    notRun: { 'sh 1': 'is a benchmark, which needs idle cores for minutes' },
  },
  'docs/contributing/test-suite.md': {
    steps: {},
    notRun: { 'ts 1': 'is a sketch of a test, without its imports' },
  },
};
