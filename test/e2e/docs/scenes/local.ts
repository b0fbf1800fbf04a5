/** The scenes of the pages on local clusters and tests. */
import type { Scenes } from '../scene.ts';

const needsNetwork = 'installs packages, which needs the network';
const pid = /(?<= ok +)\d+/g;
const replicaAddress = /(?<=└ )\S+/g;

export const localScenes: Scenes = {
  'docs/local-clusters.md': {
    steps: {
      'trib up --detach': { varies: [pid, replicaAddress] },
      [`REDIS_NODES="$(node -p 'require("./cluster.json").addresses.join()')" make test`]: {
        words: { 'make test': `sh -c 'trib check "$REDIS_NODES"'` },
      },
      'trib up --detach --dir dev --set maxmemory=200mb': { restarts: true },
      'trib up --detach --askpass --tls --dir secure': { input: 'secret\n' },
      'redis-cli -c -p 7000 --askpass --tls --cacert secure/tls/ca.crt': { input: 'secret\nPING\n' },
      'trib status --askpass --dir secure': { input: 'secret\n' },
      'trib node --port 7000 --cluster-enabled yes': { until: /Ready to accept connections/ },
      'ts 1': {
        files: { 'example.ts': 'ts 1' },
        run: [
          'mkdir node_modules && ln -s "$PROJECT" node_modules/trib',
          'esbuild example.ts --outfile=example.mjs && node example.mjs',
        ],
      },
    },
    notRun: {
      'npm install --global "$(npm pack --silent --allow-git=all git+URL#COMMIT)"': needsNetwork,
      'yaml 1': 'is for GitHub; test/e2e/packaging/action.servers.test.ts runs the steps of the action',
      'npm ci && npm pack': needsNetwork,
      'docker build --tag REGISTRY/trib .':
        'needs Docker; test/e2e/packaging/dockerfile.servers.test.ts runs its instructions',
      'yaml 2': 'is for GitHub',
    },
  },

  'docs/reference/image.md': {
    steps: {},
    notRun: {
      'text 1': 'has placeholders; test/e2e/packaging/mapped-ports.servers.test.ts sends the command',
    },
  },

  'docs/testing.md': {
    steps: {
      'ts 1': {
        files: { 'first.ts': 'ts 1', 'failover.test.ts': 'ts 2', 'sentinel.ts': 'ts 3' },
        run: [
          'mkdir node_modules && ln -s "$PROJECT" node_modules/trib && ln -s "$PROJECT"/node_modules/{ioredis,vitest} node_modules',
          'esbuild first.ts --target=node26 --outfile=first.mjs && test "$(node first.mjs)" = Ada',
        ],
      },
      'ts 2': { run: ['vitest run --root . failover.test.ts'] },
      'ts 3': { run: ['esbuild sentinel.ts --outfile=sentinel.mjs && test "$(node sentinel.mjs)" = Ada'] },
    },
  },
};
