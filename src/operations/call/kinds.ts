/** What `call` knows about a command before it sends it. */
import type { Command } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';

/** They concern the whole server. MEMORY USAGE and the two subcommands of CLUSTER that read keys do not. */
const ofServer =
  /^(?:acl|bgrewriteaof|bgsave|client|cluster(?! \w+keysinslot)|command|commandlog|config|echo|failover|flushall|function|hotkeys|info|lastsave|latency|lolwut|memory(?! usage)|module|ping|publish|pubsub|replicaof|role|save|script|sentinel|shutdown|slaveof|slowlog|spublish|time)(?: |$)/;

/** Servers give these no readonly flag, because they read no keys. */
const reports = new RegExp(
  `^(?:${[
    'command|dbsize|echo|info|lastsave|ping|pubsub|role|time',
    'acl (?:cat|dryrun|getuser|list|users|whoami)',
    'client (?:getname|id|info|list)',
    'cluster (?:count\\S+|getkeysinslot|info|keyslot|links|myid|myshardid|nodes|replicas|shards|slaves|slot-stats|slots)',
    '(?:commandlog|config|slowlog) (?:get|len)',
    '(?:function|module) (?:dump|list|stats)',
    'latency (?:doctor|graph|histogram|history|latest)',
    'memory (?:doctor|malloc-stats|stats|usage)',
    'script exists',
    'sentinel (?:ckquorum|get-master-addr-by-name|masters?|myid|replicas|sentinels|slaves)',
  ].join('|')})(?: |$)`,
);

const namesOf = (command: Command): string[] => command.slice(0, 2).map((word) => String(word).toLowerCase());

export function ignoresDatabase(command: Command): boolean {
  return ofServer.test(namesOf(command).join(' '));
}

/** True for a command that is known to change nothing, without asking a server. */
export function isReport(command: Command): boolean {
  return reports.test(namesOf(command).join(' '));
}

/** False if the server does not say so. */
export async function onlyReads(client: NodeClient, command: Command): Promise<boolean> {
  const names = namesOf(command);
  if (isReport(command)) return true;
  const [rows] = await client.pipeline([['COMMAND', 'INFO', names[0] ?? '', names.join('|')]]);
  const flags = (Array.isArray(rows) ? rows : []).flatMap((row) => (Array.isArray(row) ? row[2] : []));
  return flags.map(String).includes('readonly');
}
