// Listens as many cluster nodes at once, with prepared replies: `node node-farm.mjs NODES [REPLICAS]`. Every node lists
// all others as real ones do: the same lines in another order, with ping times of its own. Prints their IDs and ports as
// JSON, and ends with its standard input.
import { createServer } from 'node:net';
import RedisParser from 'redis-parser';

const count = Number(process.argv[2]);
const replicas = Number(process.argv[3] ?? 1);
const masters = Math.floor(count / (1 + replicas));
const slots = 16384;
const startMs = Date.now();

const idOf = (index) => index.toString(16).padStart(8, '0').repeat(5);
const bulk = (text) => `$${Buffer.byteLength(text)}\r\n${text}\r\n`;
const firstSlot = (master) => Math.round((master * slots) / masters);

/** The parts of a line of CLUSTER NODES around its flags and its ping time. */
function lineOf(port, index) {
  const master = index < masters ? undefined : (index - masters) % masters;
  const role = master === undefined ? 'master' : 'slave';
  const owned = master === undefined ? ` ${firstSlot(index)}-${firstSlot(index + 1) - 1}` : '';
  const epoch = (master ?? index) + 1;
  return {
    address: `${idOf(index)} 127.0.0.1:${port}@${port + 10000},,shard-id=${idOf((master ?? index) + 1e6)} `,
    role: `${role} ${master === undefined ? '-' : idOf(master)} 0 `,
    rest: ` ${epoch} connected${owned}\n`,
  };
}

function nodesReply(lines, own) {
  let text = '';
  for (let step = 0; step < lines.length; step++) {
    const index = (own + step) % lines.length;
    const { address, role, rest } = lines[index];
    const isOwn = index === own;
    text += `${address}${isOwn ? 'myself,' : ''}${role}${isOwn ? 0 : startMs - ((own * 7 + index) % 900)}${rest}`;
  }
  return Buffer.from(bulk(text), 'latin1');
}

const clusterInfo = [
  'cluster_enabled:1',
  'cluster_state:ok',
  `cluster_slots_assigned:${slots}`,
  `cluster_slots_ok:${slots}`,
  'cluster_slots_pfail:0',
  'cluster_slots_fail:0',
  `cluster_known_nodes:${count}`,
  `cluster_size:${masters}`,
  `cluster_current_epoch:${masters}`,
  'cluster_my_epoch:1',
].join('\r\n');

function infoOf(index) {
  const lines = ['# Server', 'redis_version:7.0.15', 'redis_mode:cluster', `run_id:${idOf(index + 2e6)}`];
  lines.push('# Replication');
  if (index < masters) lines.push('role:master', 'connected_slaves:1', 'master_repl_offset:1000');
  else {
    lines.push('role:slave', 'master_link_status:up', 'master_last_io_seconds_ago:1');
    lines.push('master_sync_in_progress:0', 'slave_repl_offset:1000', 'master_repl_offset:1000');
  }
  lines.push('# Cluster', 'cluster_enabled:1', '# Keyspace', 'db0:keys=1000,expires=0,avg_ttl=0');
  return bulk(lines.join('\r\n'));
}

/** A key in each slot of the master. */
const countReply = (index, slot) =>
  `:${index < masters && slot >= firstSlot(index) && slot < firstSlot(index + 1) ? 1 : 0}\r\n`;

const settings = { 'cluster-node-timeout': '15000', maxmemory: '0', databases: '16' };

function replyTo([name = '', ...words], index) {
  const what = `${name} ${words[0] ?? ''}`.trim().toUpperCase();
  if (what === 'CLUSTER NODES') return nodesReplies[index];
  if (what === 'CLUSTER INFO') return bulk(clusterInfo);
  if (what.startsWith('INFO')) return infoOf(index);
  if (what === 'CLUSTER COUNTKEYSINSLOT') return countReply(index, Number(words[1]));
  if (what === 'DBSIZE') return ':1000\r\n';
  if (name === 'PFCOUNT') return ':0\r\n';
  if (what === 'PING') return '+PONG\r\n';
  if (what === 'DEL') return "-ERR wrong number of arguments for 'del' command\r\n";
  if (what === 'CONFIG GET') {
    const found = words.slice(1).filter((word) => settings[word] !== undefined);
    return `*${found.length * 2}\r\n${found.map((word) => bulk(word) + bulk(settings[word])).join('')}`;
  }
  return `-ERR unknown command '${what}'\r\n`;
}

const servers = [];
for (let index = 0; index < count; index++) {
  const server = createServer({ noDelay: true }, (socket) => {
    const parser = new RedisParser({
      returnReply: (words) => socket.write(replyTo(words, index), 'latin1'),
      returnError: () => socket.destroy(),
    });
    // Like a real server, sends the replies to one read in one write.
    socket.on('data', (chunk) => {
      socket.cork();
      parser.execute(chunk);
      socket.uncork();
    });
    socket.on('error', () => socket.destroy());
  });
  // Nodes with bus ports above 65535 do not exist.
  let isFit = false;
  while (!isFit) {
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    isFit = server.address().port <= 55_535;
    if (!isFit) await new Promise((resolve) => server.close(resolve));
  }
  servers.push(server);
}
const ports = servers.map((server) => server.address().port);
const lines = ports.map(lineOf);
const nodesReplies = lines.map((_, index) => nodesReply(lines, index));
process.stdout.write(`${JSON.stringify(ports.map((port, index) => ({ id: idOf(index), port })))}\n`);
process.stdin.resume().on('end', () => process.exit());
