/** The scene of docs/tutorial.md. The page starts all its servers itself. */
import type { Scene } from './scene.ts';

const pids = /(?<= ok +)\d+(?= {2})/g;
/** A rebalance raises the epoch of its target once or several times. */
const epochs = /(?<= {2})\d+$/gm;
const memory = /[\d.]+ (?:bytes|[kM]B)/g;
const sizes = /\d+ bytes/g;

const pidOf7002 = `"$(redis-cli -p 7002 info server | sed -n 's/^process_id:\\([0-9]*\\).*/\\1/p')"`;
const hasHighestEpoch = (address: string): string =>
  `redis-cli -p 7000 cluster nodes | grep master | sort -n -k 7 | tail -n 1 | grep ${address}@`;

export const tutorialScene: Scene = {
  engine: 'bundled',
  steps: {
    'trib up --detach': { varies: [pids] },
    'trib locate key:24': { varies: [sizes] },
    // The table has the key counts of replicas, which follow their masters asynchronously.
    'trib nodes': { before: ['trib wait --for converged,replicas'], varies: [memory] },
    // The rows are sorted by port, and the test gives the new master any free one.
    'trib rebalance @local --use-empty-masters --yes': { varies: [/^ {2}127\.0\.0\.1:\d+ .*$/gm] },
    'trib status': { varies: [pids] },
    'kill -9 PID': { words: { PID: pidOf7002 } },
    'trib nodes @local': { varies: [epochs, memory] },
    'trib up --detach --quiet': { before: [hasHighestEpoch('127.0.0.1:7003')], restarts: true },
    'trib locate key:3': { varies: [sizes] },
    'trib check': { code: 1 },
  },
};
