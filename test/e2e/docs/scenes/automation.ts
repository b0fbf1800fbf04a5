/** The scenes of the pages on creating clusters, automation, Kubernetes and the library. */
import { addresses, createCluster, members, type Scenes } from '../scene.ts';

/** A program that fails unless the result has every field of the sample, with the same value. */
const compareSample = `
  function compare(found, shown) {
    if (typeof shown !== 'object') require('node:assert').strictEqual(found, shown);
    else for (const field in shown) compare(found[field], shown[field]);
  }
  compare(require('./result.json'), require('./sample.json'));`;

export const automationScenes: Scenes = {
  'docs/create.md': {
    steps: {
      // On one host, replicas get their masters at random.
      [`trib create ${members.join(' ')} --replicas 1`]: { varies: [/10\.0\.0\.[4-6]/g] },
    },
    notRun: { 'conf 1': 'is the configuration of a server' },
  },

  'docs/automation.md': {
    steps: {
      'yaml 1': { files: { 'cluster.yaml': 'yaml 1' }, run: ['trib apply cluster.yaml --dry-run'] },
      'trib diff cluster.yaml': { code: 1 },
      'trib apply move.json --yes --json > result.json': {
        before: [
          'trib diff layout.yaml',
          // Eight keys in slot 5.
          "seq 8 | sed 's/.*/set {k12912}:& v/' | redis-cli -u redis://10.0.0.1:6379",
        ],
      },
      'json 1': {
        files: { 'sample.json': 'json 1', 'compare.cjs': compareSample },
        run: ['node compare.cjs'],
      },
      'js 1': {
        files: { 'example.mjs': 'js 1' },
        run: [
          ...['changed', 'unchanged'].map(
            (word) => `said=$(node example.mjs 10.0.0.1:6379 10.0.0.8:6379) && test "$said" = ${word}`,
          ),
          `test "$(trib nodes 10.0.0.1:6379 --json | grep -c '"slotCount": 4096')" = 4`,
        ],
      },
    },
    notRun: { 'cron 1': 'needs cron and node_exporter' },
  },

  'docs/kubernetes.md': {
    steps: {
      'kubectl exec redis-0 -c trib -- trib wait redis:6379 --for ok,converged,replicas,listed': {
        before: [createCluster(members, 1)],
        words: { 'kubectl exec redis-0 -c trib -- trib': 'trib', 'redis:6379': '10.0.0.1:6379' },
      },
    },
    notRun: {
      'sh 1': 'needs Kubernetes; test/e2e/searches/kubernetes.ts runs the manifest',
      'sh 2': 'is run by test/e2e/searches/kubernetes.ts',
    },
  },

  'docs/library.md': {
    engine: 'bundled',
    steps: {
      'ts 1': {
        files: { 'move.mjs': 'ts 1', 'keys.mjs': 'ts 2', 'plan.mjs': 'ts 3', 'apply.mjs': 'ts 4' },
        run: [
          'mkdir node_modules && ln -s "$PROJECT" node_modules/trib',
          'test "$(node move.mjs)" = "true 100 true"',
        ],
        before: [createCluster(addresses('127.0.0.1', 3, 7000))],
      },
      'js 1': { files: { 'grow.mjs': 'js 1' }, run: ['node grow.mjs'] },
      'ts 2': { run: ['test "$(node keys.mjs | tail -1)" = true'] },
      'ts 3': { run: ['node plan.mjs && test -s plan.json'] },
      'ts 4': { run: ['test "$(node apply.mjs)" = "true 100"'] },
    },
  },

  'docs/reference/topology-file.md': {
    steps: {
      'yaml 1': {
        files: { 'cluster.yaml': 'yaml 1' },
        run: ['trib create cluster.yaml', 'trib diff cluster.yaml'],
      },
      'yaml 2': {
        files: { 'cluster.yaml': 'yaml 2' },
        run: ['trib apply cluster.yaml --yes', 'trib diff cluster.yaml'],
      },
      'json 1': {
        before: ['trib del-node 10.0.1.1:7000 10.0.3.2:7000'],
        printedBy: ['trib diff cluster.yaml --json', 1],
      },
    },
  },
};
