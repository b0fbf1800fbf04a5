/**
 * Subcommands of SENTINEL about the masters that it watches: what it knows, and what an administrator changes.
 * Source: Redis 7.0 sentinel.c sentinelCommand.
 */
import {
  array,
  bulk,
  bulkArray,
  error,
  integer,
  map,
  nullArray,
  nullBulk,
  OK,
  simple,
} from '../../../protocol/resp/encode.ts';
import { globMatches } from '../../../protocol/text/glob.ts';
import { parseInteger } from '../../commands/table/arguments.ts';
import { NOT_AN_INTEGER } from '../../commands/table/errors.ts';
import { BLOCKED, type Handler, type Reply } from '../../commands/table/row.ts';
import { announcedHost } from '../machine/address.ts';
import type { Instance, Master, Replica } from '../machine/instances.ts';
import type { Refusal } from '../machine/machine.ts';
import type { Context } from '../node.ts';
import { instanceReply } from './instances.ts';

const NO_SUCH_MASTER = error('ERR No such master with that name');

const replyOf = (refusal: Refusal): string => (refusal === undefined ? OK : error(refusal));

/** A subcommand whose argument is the name of a master. */
function ofMaster(handler: (context: Context, master: Master) => Reply): Handler<Context> {
  return (context, argv) => {
    const master = context.node.sentinel.core.masters.get(argv[2] as string);
    return master === undefined ? NO_SUCH_MASTER : handler(context, master);
  };
}

function instancesReply({ node, resp }: Context, instances: Iterable<Instance>): Reply {
  return array([...instances].map((instance) => instanceReply(node.sentinel.core, instance, resp)));
}

export const masters: Handler<Context> = (context) =>
  instancesReply(context, context.node.sentinel.core.masters.values());

export const master = ofMaster(({ node, resp }, found) => instanceReply(node.sentinel.core, found, resp));

export const replicas = ofMaster((context, { replicas: all }) =>
  instancesReply(
    context,
    [...all.values()].filter(({ isAnnounced }) => isAnnounced),
  ),
);

export const sentinels = ofMaster((context, found) => instancesReply(context, found.sentinels.values()));

export const masterAddress: Handler<Context> = ({ node, resp }, argv) => {
  const { core } = node.sentinel;
  const found = core.masters.get(argv[2] as string);
  if (found === undefined) return nullArray(resp);
  const { currentAddress } = found;
  return bulkArray([announcedHost(core, currentAddress), String(currentAddress.port)]);
};

/** Whether enough Sentinels are reachable, this one included, to find the master down and to elect a leader. */
export const checkQuorum = ofMaster((_context, { sentinels: others, quorum }) => {
  const usable = 1 + [...others.values()].filter((sentinel) => !sentinel.isSubjectivelyDown).length;
  const majority = Math.trunc((others.size + 1) / 2) + 1;
  const missing = 'Not enough available Sentinels to reach the';
  const problems = [
    ...(usable < quorum ? [`${missing} specified quorum for this master`] : []),
    ...(usable < majority ? [`${missing} majority and authorize a failover`] : []),
  ];
  if (problems.length > 0) return error(`NOQUORUM ${usable} usable Sentinels. ${problems.join('. ')}`);
  return simple(`OK ${usable} usable Sentinels. Quorum and failover authorization can be reached`);
});

export const isMasterDown: Handler<Context> = ({ node }, argv) => {
  const [, , host = '', portText = '', epochText = '', candidate = ''] = argv;
  const port = parseInteger(portText);
  const epoch = parseInteger(epochText);
  if (port === undefined || epoch === undefined) return NOT_AN_INTEGER;
  const { isDown, leader, leaderEpoch } = node.sentinel.machine.isMasterDown(host, port, epoch, candidate);
  return array([integer(isDown ? 1 : 0), bulk(leader), integer(leaderEpoch)]);
};

export const monitor: Handler<Context> = (context, argv) => {
  const [, , name = '', host = '', portText = '', quorumText = ''] = argv;
  const quorum = parseInteger(quorumText);
  if (quorum === undefined) return error('ERR Invalid quorum');
  const port = parseInteger(portText);
  if (port === undefined) return error('ERR Invalid port');
  const { sentinel } = context.node;
  const add = (): string => replyOf(sentinel.machine.monitor(name, host, port, quorum));
  const lookup = context.mayBlock ? sentinel.lookUp(host) : undefined;
  if (lookup === undefined) return add();
  const { client } = context;
  void lookup.then(() => client.resume(add()));
  return BLOCKED;
};

export const remove: Handler<Context> = ({ node }, argv) =>
  replyOf(node.sentinel.machine.remove(argv[2] as string));

export const reset: Handler<Context> = ({ node }, argv) =>
  integer(node.sentinel.machine.reset(argv[2] as string));

export const failover: Handler<Context> = ({ node }, argv) =>
  replyOf(node.sentinel.machine.failover(argv[2] as string));

export const set: Handler<Context> = (context, argv) => {
  const { machine } = context.node.sentinel;
  for (const [index, word] of argv.entries())
    if (word.toLowerCase() === 'auth-pass') context.redact(index + 1);
  return replyOf(machine.set(argv[2] as string, argv.slice(3)));
};

const ONLY_GET_AND_SET = error('ERR Only SENTINEL CONFIG GET <option> / SET <option> <value> are supported.');

export const config: Handler<Context> = (context, argv) => {
  const { core, machine } = context.node.sentinel;
  const [, , word = '', option = '', value = ''] = argv;
  const subcommand = word.toLowerCase();
  if (subcommand === 'set' && argv.length === 5) {
    if (option.toLowerCase() === 'sentinel-pass') context.redact(4);
    return replyOf(machine.configSet(option, value));
  }
  if (subcommand !== 'get' || argv.length !== 4) return ONLY_GET_AND_SET;
  const { settings } = core;
  const yesNo = (isYes: boolean): string => (isYes ? 'yes' : 'no');
  const values = Object.entries({
    'resolve-hostnames': yesNo(settings.resolveHostnames),
    'announce-hostnames': yesNo(settings.announceHostnames),
    'announce-ip': settings.announceIp,
    'announce-port': String(settings.announcePort),
    'sentinel-user': settings.sentinelUser,
    'sentinel-pass': settings.sentinelPass,
  });
  const found = values.filter(([name]) => globMatches(option, name, true));
  return map(found.flat().map(bulk), context.resp);
};

/** The last INFO of the named masters and their replicas, each with its age in milliseconds. */
export const infoCache: Handler<Context> = ({ node, resp }, argv) => {
  const { core } = node.sentinel;
  const { nowMs } = core;
  const cached = ({ info, infoMs }: Master | Replica): string =>
    array([integer(infoMs === 0 ? 0 : nowMs - infoMs), info === undefined ? nullBulk(resp) : bulk(info)]);
  const found = [...new Set(argv.slice(2))].flatMap((name) => core.masters.get(name) ?? []);
  return array(
    found.flatMap((each) => [bulk(each.name), array([each, ...each.replicas.values()].map(cached))]),
  );
};
