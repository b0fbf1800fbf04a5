/** The scene of docs/reference/commands.md. Its commands are in alphabetical order, so some begin with a new cluster. */
import {
  addresses,
  createCluster,
  fillSlot5,
  type Job,
  killedReshard,
  localCluster,
  reshardSlot5,
  type Scene,
  type Step,
} from '../scene.ts';

const nodes = addresses('127.0.0.1', 6, 7000);
const remote = addresses('10.0.0.', 6, 6379);
const masters = nodes.slice(0, 4);

const withReplicas: Step = { fresh: nodes, before: [createCluster(nodes, 1)] };
const withMasters: Step = { fresh: masters, before: [createCluster(masters)] };

const topology = `{ replicas: 1, nodes: [${nodes.map((address) => `"${address}"`).join(', ')}] }`;

const needsMachines = 'needs other machines; test/operations/restart.test.ts runs a local command';

/** Starts a server outside any cluster. */
function startServer(port: number, directives = ''): Job {
  return { line: `redis-server --port ${port} ${directives} --bind 127.0.0.1`, sight: /Ready to accept/ };
}

export const commandScene: Scene = {
  engine: 'valkey-9',
  notRun: {
    "trib profile add prod 10.0.0.1:6379,10.0.0.2:6379 --tls --cacert ca.crt --user ops --pass-command 'pass show redis'":
      'needs certificates and a password store; test/cli/profiles/commands.servers.test.ts has them',
    'trib restart 10.0.0.1:6379 --exec \'ssh "$TRIB_NODE_HOST" sudo systemctl restart redis\'': needsMachines,
    'trib restart 10.0.0.1:6379 --exec ./upgrade-node.sh --restart-timeout 20m': needsMachines,
    'trib failover 10.0.0.1:6379 --away-from 10.0.0.2':
      'needs several hosts; test/operations/membership/placement.servers.test.ts has them',
  },
  steps: {
    'trib acl diff 127.0.0.1:7000': withReplicas,
    'trib config diff 127.0.0.1:7000': withReplicas,
    'trib add-node 127.0.0.1:7006 127.0.0.1:7000': withReplicas,
    'trib add-node 127.0.0.1:7007 127.0.0.1:7000 --replica --master-id 8f30': {
      fresh: ['127.0.0.1:7007'],
      ids: { '8f30': '127.0.0.1:7000' },
    },
    'trib reshard 127.0.0.1:7000 --from all --to 8f30 --slots 100 --plan move.json --yes': {
      files: { 'cluster.yaml': topology },
    },
    'trib call 127.0.0.1:26379 sentinel ckquorum mymaster': {
      before: ['trib up --sentinel --engine redis-server --port 6379 --dir ./group --detach'],
    },
    'trib create 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003 127.0.0.1:7004 127.0.0.1:7005 --replicas 1 --yes':
      { fresh: nodes },
    'trib del-node 127.0.0.1:7000 8f30': {
      fresh: ['127.0.0.1:7007'],
      before: ['trib add-node 127.0.0.1:7007 127.0.0.1:7000 --replica'],
      ids: { '8f30': '127.0.0.1:7007' },
    },
    'trib del-node 127.0.0.1:7000 127.0.0.1:7006 --drain --with-replicas --yes': {
      fresh: ['127.0.0.1:7006'],
      before: [
        'trib add-node 127.0.0.1:7006 127.0.0.1:7000',
        'trib reshard 127.0.0.1:7000 --from all --to 127.0.0.1:7006 --slots 10 --yes',
      ],
    },
    'trib down': { before: [localCluster] },
    'trib down --dir ./cluster': { before: [`${localCluster} --dir ./cluster`] },
    'trib drain 127.0.0.1:7000 8f30': { ...withMasters, ids: { '8f30': '127.0.0.1:7002' } },
    'trib failover 127.0.0.1:7000 8f30': {
      ...withReplicas,
      before: [...(withReplicas.before ?? []), 'trib wait 127.0.0.1:7000 --for ok,converged,replicas'],
      ids: { '8f30': '127.0.0.1:7005' },
    },
    'trib fix 10.0.1.1:6379 10.0.1.2:6379 10.0.1.3:6379': {
      moves: [addresses('10.0.0.', 3, 7000), addresses('10.0.1.', 3, 6379)],
    },
    'trib import 127.0.0.1:7000 --from 127.0.0.1:6379': {
      before: [startServer(6379), 'redis-cli -p 6379 set name trib'],
    },
    'trib import 127.0.0.1:7000 --from 127.0.0.1:6379 --copy --yes': {
      before: ['redis-cli -p 6379 set name trib'],
    },
    'TRIB_FROM_AUTH=secret trib import 127.0.0.1:7000 --from 10.0.0.9:6379 --replace': {
      before: [startServer(6380, '--requirepass secret')],
      alias: { '10.0.0.9:6379': '127.0.0.1:6380' },
    },
    'trib node --port 7000 --cluster-enabled yes --dir /var/lib/node': {
      before: ['mkdir -p /var/lib/node'],
      until: /Ready to accept connections/,
    },
    'trib node /etc/redis.conf --loglevel verbose': {
      files: { 'etc/redis.conf': 'port 0\nunixsocket node.sock\n' },
      until: /ready to accept connections/,
    },
    'trib node /etc/sentinel.conf --sentinel': {
      files: {
        '/etc/sentinel.conf':
          'port 0\nunixsocket sentinel.sock\nsentinel monitor mymaster 127.0.0.1 6379 2\n',
      },
      until: /\+monitor master mymaster/,
    },
    'trib nodes 127.0.0.1:7000': withMasters,
    'trib pace 127.0.0.1:7000': {
      before: [fillSlot5('127.0.0.1:7000'), reshardSlot5('127.0.0.1:7000', '127.0.0.1:7003')],
    },
    'trib rebalance 127.0.0.1:7000 --weight 5b2c=2 --weight 10a4=0': {
      ids: { '5b2c': '127.0.0.1:7001', '10a4': '127.0.0.1:7002' },
    },
    'trib rebalance 127.0.0.1:7000 --by cpu --dry-run': {
      before: ['trib call 127.0.0.1:7000 config set cluster-slot-stats-enabled yes'],
    },
    'trib replace-node 127.0.0.1:7000 8f30 127.0.0.1:7010': { ids: { '8f30': '127.0.0.1:7001' } },
    'trib replace-node 127.0.0.1:7000 127.0.0.1:7002 127.0.0.1:7010 --yes': { fresh: ['127.0.0.1:7010'] },
    'trib replicate 127.0.0.1:7000 127.0.0.1:7006 127.0.0.1:7001': {
      fresh: [...(withMasters.fresh ?? []), '127.0.0.1:7006'],
      before: [...(withMasters.before ?? []), 'trib add-node 127.0.0.1:7006 127.0.0.1:7000'],
    },
    'trib reshard --from 7000 --to 7001 --slots 100': withMasters,
    'trib reshard 127.0.0.1:7000 --from all --to 127.0.0.1:7003 --slots 4096': withMasters,
    'trib reshard 127.0.0.1:7000 --range 100-200,5000 --to 8f30': { ids: { '8f30': '127.0.0.1:7002' } },
    'trib scale 127.0.0.1:7000 --add 127.0.0.1:7006,127.0.0.1:7007': {
      ...withMasters,
      fresh: [...(withMasters.fresh ?? []), '127.0.0.1:7006', '127.0.0.1:7007'],
    },
    'trib check @prod': { finishesJob: true, before: ['trib profile add prod 127.0.0.1:7000'] },
    'trib restart 10.0.0.1:6379 --dry-run': { fresh: remote, before: [createCluster(remote, 1)] },
    'trib restore /var/lib/redis 127.0.0.1:7000 --only-db0 --yes': {
      before: ['mkdir -p /var/lib/redis', 'cp backups/today/*.rdb /var/lib/redis'],
    },
    'trib resume': {
      before: [fillSlot5('127.0.0.1:7000'), killedReshard('127.0.0.1:7003', '127.0.0.1:7000')],
    },
    'trib resume 127.0.0.1:7000 --yes': { before: [killedReshard('127.0.0.1:7000', '127.0.0.1:7003')] },
    'trib resume 127.0.0.1:7000 --forget': { before: [killedReshard('127.0.0.1:7003', '127.0.0.1:7000')] },
    'trib slots 127.0.0.1:7000 --heat': {
      before: ['trib call 127.0.0.1:7000 config set cluster-slot-stats-enabled yes'],
    },
    'trib status': { before: [localCluster] },
    'trib status --dir ./cluster --json': { before: [`${localCluster} --dir ./cluster`] },
    'trib sync 127.0.0.1:7000 --from 127.0.0.1:6379': { ...withMasters, input: 'yes\n', until: /Following/ },
    'trib sync 127.0.0.1:7000 --from 127.0.0.1:6379 --cutover': withMasters,
    'trib top 127.0.0.1:7000': withMasters,
    'trib verify 127.0.0.1:7000 --from 127.0.0.1:6379': {
      fresh: masters,
      before: [
        createCluster(masters),
        'redis-cli -p 6379 set user:1 name',
        'trib sync 127.0.0.1:7000 --from 127.0.0.1:6379 --once --yes',
      ],
    },
    'trib verify 127.0.0.1:7000 --from backups/today': {
      before: ['rm -r backups/today', 'trib backup 127.0.0.1:7000 backups/today'],
    },
    'trib up': { before: ['trib down', 'trib down --dir ./cluster'], until: /Ctrl-C/ },
    'trib up --masters 5 --replicas 2 --port 30001': { before: ['trib down'], until: /Ctrl-C/ },
    'trib up --engine redis-server --dir ./cluster': { until: /Ctrl-C/ },
    'trib up --compatibility redis-7.4 --set maxmemory=100mb': { until: /Ctrl-C/ },
    'trib up --sentinel': { until: /Ctrl-C/ },
    'trib up --tls --askpass': { input: 'secret\n', until: /Ctrl-C/ },
    'trib wait 127.0.0.1:7000': withReplicas,
    'trib watch 127.0.0.1:7000 --json --interval 10': { until: /"nodes"/ },
  },
};
