/** A server that is loading answers INFO, but shows neither its keys, nor its append only file, nor its history. */

import { type Command, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { isWaitedFor } from '../client/waiting.ts';
import { type InfoFields, parseInfo } from '../protocol/text/info.ts';

/** It refuses this, so that the client waits. Any other refusal, as after a failed save, does not matter. */
const ping: Command = ['PING'];

/** The fields that these INFO commands show after loading. Throws a TribError. */
export async function infoOnceLoaded(
  client: NodeClient,
  commands: readonly Command[] = [['INFO']],
): Promise<InfoFields> {
  const [pong, ...replies] = await client.pipeline([ping, ...commands], { repeatable: true });
  if (isWaitedFor(pong)) throw refusal(client.address, ping, pong);
  const textOf = (reply: Reply, index: number): string => {
    if (reply instanceof ReplyError) throw refusal(client.address, commands[index] ?? [], reply);
    return String(reply);
  };
  return parseInfo(replies.map(textOf).join('\n'));
}
