/** The text of CLUSTER HELP. Source: Redis 7.0 cluster.c clusterCommand, networking.c addReplyHelp. */
import { lacks, type Release } from '../../config/releases.ts';

const firstLines: readonly string[] = [
  'CLUSTER <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'ADDSLOTS <slot> [<slot> ...]',
  '    Assign slots to current node.',
  'ADDSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]',
  '    Assign slots which are between <start-slot> and <end-slot> to current node.',
  'BUMPEPOCH',
  '    Advance the cluster config epoch.',
  'COUNT-FAILURE-REPORTS <node-id>',
  '    Return number of failure reports for <node-id>.',
  'COUNTKEYSINSLOT <slot>',
  '    Return the number of keys in <slot>.',
  'DELSLOTS <slot> [<slot> ...]',
  '    Delete slots information from current node.',
  'DELSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]',
  '    Delete slots information which are between <start-slot> and <end-slot> from current node.',
  'FAILOVER [FORCE|TAKEOVER]',
  '    Promote current replica node to being a master.',
  'FORGET <node-id>',
  '    Remove a node from the cluster.',
  'GETKEYSINSLOT <slot> <count>',
  '    Return key names stored by current node in a slot.',
  'FLUSHSLOTS',
  '    Delete current node own slots information.',
  'INFO',
  '    Return information about the cluster.',
  'KEYSLOT <key>',
  '    Return the hash slot for <key>.',
  'MEET <ip> <port> [<bus-port>]',
  '    Connect nodes into a working cluster.',
  'MYID',
  '    Return the node id.',
  'NODES',
  '    Return cluster configuration seen by node. Output format:',
  '    <id> <ip:port> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...',
  'REPLICATE <node-id>',
  '    Configure current node as replica to <node-id>.',
  'RESET [HARD|SOFT]',
  '    Reset current node (default: soft).',
  'SET-CONFIG-EPOCH <epoch>',
  '    Set config epoch of current node.',
  'SETSLOT <slot> (IMPORTING <node-id>|MIGRATING <node-id>|STABLE|NODE <node-id>)',
  '    Set slot state.',
  'REPLICAS <node-id>',
  '    Return <node-id> replicas.',
  'SAVECONFIG',
  '    Force saving cluster configuration on disk.',
  'SLOTS',
  '    Return information about slots range mappings. Each range is made of:',
  '    start, end, master and replicas IP addresses, ports and ids',
  'SHARDS',
  '    Return information about slot range mappings and the nodes associated with them.',
  'LINKS',
  '    Return information about all network links between this node and its peers.',
  '    Output format is an array where each array element is a map containing attributes of a link',
  'HELP',
  '    Print this help.',
];

/** In the order of Redis 7.2 and later. Those with a release are in Valkey only. */
const laterOrder: readonly (readonly [name: string, since?: string])[] = [
  ...[
    'COUNTKEYSINSLOT',
    'GETKEYSINSLOT',
    'INFO',
    'KEYSLOT',
    'MYID',
    'MYSHARDID',
    'NODES',
    'REPLICAS',
    'SLOTS',
  ].map((name) => [name] as const),
  ['SLOT-STATS', 'valkey-8.0.0'],
  ...[
    'SHARDS',
    'ADDSLOTS',
    'ADDSLOTSRANGE',
    'BUMPEPOCH',
    'COUNT-FAILURE-REPORTS',
    'DELSLOTS',
    'DELSLOTSRANGE',
  ].map((name) => [name] as const),
  ...['FAILOVER', 'FORGET', 'FLUSHSLOTS', 'MEET', 'REPLICATE', 'RESET', 'SET-CONFIG-EPOCH', 'SETSLOT'].map(
    (name) => [name] as const,
  ),
  ...['SAVECONFIG', 'LINKS'].map((name) => [name] as const),
  ['MIGRATESLOTS', 'valkey-9.0.0'],
  ['CANCELSLOTMIGRATIONS', 'valkey-9.0.0'],
  ['GETSLOTMIGRATIONS', 'valkey-9.0.0'],
];

const range = 'SLOTSRANGE start-slot end-slot [start-slot end-slot ...] NODE node-id';

const laterLines: readonly string[] = [
  'MYSHARDID',
  "    Return the node's shard id.",
  'NODES',
  '    Return cluster configuration seen by node. Output format:',
  '    <id> <ip:port@bus-port[,hostname]> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...',
  'SLOT-STATS',
  '    Return an array of slot usage statistics for slots assigned to the current node.',
  `MIGRATESLOTS ${range} [${range} ...]`,
  '    Migrate the specified slot ranges from this node to the specified node.',
  'CANCELSLOTMIGRATIONS ALL',
  '    Cancel all migrations.',
  'GETSLOTMIGRATIONS',
  '    Get information about ongoing and recently finished slot imports and exports.',
];

/** The lines of each subcommand, by name. */
function byName(lines: readonly string[]): Map<string, string[]> {
  const found = new Map<string, string[]>();
  let last: string[] = [];
  for (const line of lines) {
    if (!line.startsWith(' ')) {
      last = [];
      found.set(line.split(' ')[0] as string, last);
    }
    last.push(line);
  }
  return found;
}

/** Without a release, lists the subcommands of all. */
export function helpLines(release: Release | undefined): readonly string[] {
  if (lacks('7.2.0', release)) return firstLines;
  const texts = new Map([...byName(firstLines.slice(1)), ...byName(laterLines)]);
  const isValkey = release?.brand === 'valkey';
  const lines = laterOrder
    .filter(([, since]) => !lacks(since, release))
    .flatMap(([name]) => texts.get(name) ?? [])
    .map((line) =>
      isValkey ? line.replace('<master>', '<primary>').replace('end, master', 'end, primary') : line,
    );
  return [firstLines[0] as string, ...lines, 'HELP', '    Print this help.'];
}
