/** Commands and replies of the cluster in Redis 8 and Valkey 9, compared with one node of each. */
import { describe } from 'vitest';
import { itAnswersAlike, serveAllSlots, transaction, usePair } from '../../../helpers/compat/compat.ts';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';

const directives = ['--cluster-enabled', 'yes', '--cluster-node-timeout', '1000'];
const first = slotTags()[0] ?? '';
const unknownId = 'f'.repeat(40);

const common = {
  help: ['CLUSTER HELP'],
  'shard id': ['CLUSTER MYSHARDID x'],
  replicate: ['CLUSTER REPLICATE', `CLUSTER REPLICATE ${unknownId}`, 'CLUSTER REPLICATE no two'],
};

describeOn(['redis-8'], (server) => {
  const pair = usePair({ server, directives });
  serveAllSlots(pair);
  itAnswersAlike(pair, common);
});

describeOn(['valkey-9'], (server) => {
  const pair = usePair({ server, directives: [...directives, '--cluster-databases', '3'] });
  serveAllSlots(pair);
  describe('with several databases', () => {
    itAnswersAlike(pair, {
      ...common,
      'an empty master stays one': [
        'CLUSTER REPLICATE NO ONE',
        'CLUSTER REPLICATE NO',
        'CLUSTER REPLICATE x ONE',
      ],
      databases: [
        'SELECT 3',
        'SELECT 2',
        'SET k 2',
        'CLUSTER COUNTKEYSINSLOT 7629',
        'CLUSTER GETKEYSINSLOT 7629 10',
        'MOVE k 1',
        'MOVE k 3',
        'EXISTS k',
        'SELECT 1',
        'COPY k k DB 0',
        'DBSIZE',
        'SWAPDB 0 1',
        'FLUSHDB',
        'CLUSTER COUNTKEYSINSLOT 7629',
        'SELECT 0',
        'GET k',
        'CONFIG GET cluster-databases',
        ...transaction('SELECT 1', 'SET k 5'),
        'FLUSHALL',
        'DBSIZE',
      ],
      'slot statistics': [
        'SET {x}1 a',
        'SET {x}2 a',
        'SET foo a',
        'CLUSTER SLOT-STATS',
        'CLUSTER SLOT-STATS SLOTSRANGE',
        'CLUSTER SLOT-STATS SLOTSRANGE 1',
        'CLUSTER SLOT-STATS SLOTSRANGE 5 3',
        'CLUSTER SLOT-STATS SLOTSRANGE 5 99999',
        'CLUSTER SLOT-STATS SLOTSRANGE 16285 16290',
        'CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 3',
        'CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 3 ASC',
        'CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 0',
        'CLUSTER SLOT-STATS ORDERBY KEY-COUNT DESC LIMIT 2',
        'CLUSTER SLOT-STATS ORDERBY NOSUCH',
        'CLUSTER SLOT-STATS x y',
      ],
      'emptied slots': [
        'SET {x}1 a',
        'CLUSTER FLUSHSLOT 16287 x',
        'CLUSTER FLUSHSLOT 16384',
        'CLUSTER FLUSHSLOT 16287 SYNC x',
        'CLUSTER FLUSHSLOT 16287',
        'CLUSTER FLUSHSLOT 16287 ASYNC',
        'DBSIZE',
      ],
      'atomic migrations': [
        'CLUSTER GETSLOTMIGRATIONS',
        'CLUSTER CANCELSLOTMIGRATIONS',
        'CLUSTER MIGRATESLOTS',
        'CLUSTER MIGRATESLOTS x 1 2',
        'CLUSTER MIGRATESLOTS SLOTSRANGE 1',
        'CLUSTER MIGRATESLOTS SLOTSRANGE x 2',
        'CLUSTER MIGRATESLOTS SLOTSRANGE 1 16384',
        'CLUSTER MIGRATESLOTS SLOTSRANGE 5 3',
        'CLUSTER MIGRATESLOTS SLOTSRANGE 1 5 3 9 NODE x',
        'CLUSTER MIGRATESLOTS SLOTSRANGE 1 5 NODE x',
        'CLUSTER MIGRATESLOTS SLOTSRANGE 1 5 NODE',
        ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE\0', 1, 5, 'NODE', 'x'],
        `CLUSTER MIGRATESLOTS SLOTSRANGE 1 5 NODE ${unknownId}`,
        'CLUSTER SYNCSLOTS ACK',
        'CLUSTER SYNCSLOTS SNAPSHOT-EOF',
        'CLUSTER SYNCSLOTS x',
        'CLUSTER SYNCSLOTS ESTABLISH',
        `CLUSTER SYNCSLOTS ESTABLISH SOURCE ${unknownId} NAME ${unknownId} SLOTSRANGE 1 5`,
        `CLUSTER SYNCSLOTS FINISH STATE success NAME ${unknownId}`,
        'CLUSTER SYNCSLOTS FINISH STATE success',
      ],
      'timeouts of SETSLOT': [
        'CLUSTER SETSLOT 1 STABLE TIMEOUT 100',
        'CLUSTER SETSLOT 1 STABLE TIMEOUT',
        'CLUSTER SETSLOT 1 STABLE TIMEOUT x',
        'CLUSTER SETSLOT 1 STABLE TIMEOUT -1',
        `CLUSTER SETSLOT 1 MIGRATING ${unknownId} TIMEOUT 100`,
      ],
      'scans of one slot': [
        `SET {${first}}k a`,
        `CLUSTERSCAN 0-{${first}}-0 SLOT 0`,
        `CLUSTERSCAN 0-{${first}}-0 SLOT 0 TYPE list`,
        `CLUSTERSCAN 0-{${first}}-0 SLOT 0 MATCH x*`,
        `CLUSTERSCAN 0-{${first}}-0 SLOT 1`,
        'CLUSTERSCAN',
        'CLUSTERSCAN x',
        'CLUSTERSCAN 5',
        'CLUSTERSCAN 0 SLOT x',
        'CLUSTERSCAN 0 SLOT 16384',
        'CLUSTERSCAN 0 COUNT x',
        'CLUSTERSCAN 0 COUNT 0',
        'CLUSTERSCAN 0 TYPE nosuch',
        'CLUSTERSCAN 0 x',
      ],
    });
  });
});
