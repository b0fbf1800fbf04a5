/** Reads the compaction rules of time series with TS.INFO, since DUMP leaves them out. */
import { type Reply, ReplyError, refusal } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { type CompactionRule, parseSeriesInfo } from '../../protocol/modules/compaction.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { isNoSeries, isRedirection } from '../../protocol/text/server-replies.ts';
import type { DataSet } from '../live/data-set.ts';
import { idOfKey } from '../live/scope.ts';
import { askAbout } from '../read-copies.ts';
import type { KeyName } from '../write/entries.ts';

/** Runs a command for each key. The reply is null if the server has no such series. Throws a TribError. */
export type AskSeries = (command: string, names: readonly KeyName[]) => Promise<Reply[]>;

/** For the database of `client`. `asking`: the node imports the slots of the keys. */
export function onNode(client: NodeClient, asking = false): AskSeries {
  return async (command, names) => {
    const commands = names.map(({ key }) => [command, Buffer.from(key, 'latin1')]);
    const replies = await askAbout(client, commands, asking);
    return replies.map((reply) => unlessRefused(client.address, command, reply));
  };
}

export function inDataSet(data: DataSet): AskSeries {
  return async (command, names) =>
    (await data.askEach(names, [command])).map(({ replies, moment }) =>
      unlessRefused(moment.address, command, replies[0] ?? null),
    );
}

function unlessRefused(address: Address, command: string, reply: Reply): Reply {
  if (!(reply instanceof ReplyError)) return reply;
  if (isNoSeries(reply.message) || isRedirection(reply.message)) return null;
  throw refusal(address, [command], reply);
}

/** The rules whose sources are these keys. Throws a TribError. */
export async function rulesFrom(ask: AskSeries, names: readonly KeyName[]): Promise<CompactionRule[]> {
  return (await infosOf(ask, names)).flatMap(({ rules }) => rules);
}

/** Like `rulesFrom`, but a destination stands for its source. */
export async function rulesAround(ask: AskSeries, names: readonly KeyName[]): Promise<CompactionRule[]> {
  const infos = await infosOf(ask, names);
  const sources = new Map<string, KeyName>();
  for (const { db, sourceKey: key } of infos)
    if (key !== undefined) sources.set(idOfKey({ db, key }), { db, key });
  for (const name of names) sources.delete(idOfKey(name));
  return infos.flatMap(({ rules }) => rules).concat(await rulesFrom(ask, [...sources.values()]));
}

async function infosOf(ask: AskSeries, names: readonly KeyName[]) {
  const replies = names.length === 0 ? [] : await ask('TS.INFO', names);
  return names.flatMap(({ db, key }, index) => {
    const reply = replies[index];
    return Array.isArray(reply) ? { db, ...parseSeriesInfo(db, key, reply) } : [];
  });
}
