/** The scenes of the pages on connections, rights, settings, Sentinel and compatibility. */
import { certificates, createCluster, localCluster, members, type Scenes, threeMasters } from '../scene.ts';

const oneMaster = `${createCluster(members.slice(0, 1))} --allow-few-masters`;
const runByAclUsers = 'is run by test/preflight/acl-users.servers.test.ts';

/** Nodes are listed by address, and their real ports are random. */
const anyMember = /10\.0\.0\.\d:6379/g;

export const accessScenes: Scenes = {
  'docs/connect.md': {
    steps: {
      'trib info 10.0.0.1:6379': {
        before: threeMasters,
        varies: [/[\d.]+ [kM]B/g, /10\.0\.0\.[23]:6379[ \d%]+ 546\d/g],
      },
      "trib profile add prod 10.0.0.1:6379,10.0.0.2:6379 --pass-command 'pass show redis'": {
        before: ['echo secret | tee password | trib config set 10.0.0.1:6379 requirepass --yes'],
        words: { 'pass show redis': 'cat password' },
      },
    },
    notRun: {
      'yaml 1': 'is read by test/cli/profiles/file.test.ts',
      'ssh -f -N -D 1080 bastion': 'needs another machine',
      'trib check redis-0.internal:6379 --proxy socks5://127.0.0.1:1080':
        'needs that machine; test/e2e/networks runs it through a proxy of its own',
    },
  },
  'docs/rights.md': {
    steps: {},
    notRun: {
      'text 1': runByAclUsers,
      'text 2': runByAclUsers,
      'text 3': 'is run by test/operations/keys/commands.engines.test.ts',
    },
  },
  'docs/from-redis-cli.md': {
    steps: {
      'trib -a "$PASSWORD" --cluster reshard 10.0.0.1:7000 --cluster-from all --cluster-to $ID --cluster-slots 100 --cluster-yes':
        {
          before: [
            'trib call 10.0.0.1:7000 config set masterauth secret',
            'trib call 10.0.0.1:7000 config set requirepass secret',
          ],
          words: { '"$PASSWORD"': 'secret' },
          ids: { $ID: '10.0.0.2:7000' },
        },
      'trib --tls --cacert ca.crt --cluster check 10.0.0.1 7000': {
        before: [`${localCluster} --tls`, `cp ${certificates}/ca.crt .`],
        alias: { '10.0.0.1:7000': '127.0.0.1:7000' },
      },
    },
  },
  'docs/settings.md': {
    steps: {
      'trib config diff 10.0.0.1:6379': {
        before: [
          createCluster(members.slice(0, 3)),
          'redis-cli -u redis://10.0.0.3:6379 config set maxmemory-policy volatile-lru',
        ],
        varies: [anyMember],
        code: 1,
      },
      'trib config set 10.0.0.1:6379 maxmemory-policy allkeys-lru --rewrite': {
        varies: [anyMember, /noeviction|volatile-lru/g],
      },
      'trib config set 10.0.0.1:6379 requirepass --rewrite': {
        before: ["trib call 10.0.0.1:6379 acl setuser app on '>OLD'"],
        input: 'secret\nyes\n',
      },
      "redis-cli -u redis://10.0.0.1:6379 acl setuser app '>NEW'": { env: { REDISCLI_AUTH: 'secret' } },
    },
  },
  'docs/sentinel.md': {
    engine: 'bundled',
    steps: {
      'trib import 10.0.0.1:6379 --from 127.0.0.1:27000 --copy --yes': { before: [oneMaster] },
      'trib node sentinel.conf --sentinel': {
        files: {
          'sentinel.conf': 'port 0\nunixsocket sentinel.sock\nsentinel monitor mymaster 127.0.0.1 6379 2\n',
        },
        until: /\+monitor master mymaster/,
      },
    },
  },
};
