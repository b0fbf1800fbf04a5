/** Measures the processor time of keys with HOTKEYS, of Redis 8.6. A server has one such measurement, which ends by itself. */
import { type Reply, ReplyError } from '../../../client/command.ts';
import type { NodeClient } from '../../../client/node-client.ts';
import type { Context } from '../../../context/context.ts';
import { TribError } from '../../../core/errors.ts';
import { poll } from '../../../core/poll.ts';
import { patiently } from '../../../survey/each-node.ts';
import type { KeyName } from '../../../transfer/write/entries.ts';

export type Heated = KeyName & { readonly heat: number };

/** The limit of the servers. */
export const maxHottest = 64;

const get = ['HOTKEYS', 'GET'];

/** "in use": starting a measurement would end another, or delete its results. Throws a TribError. */
export async function askHotkeys(master: NodeClient): Promise<'free' | 'in use' | 'missing'> {
  const [reply] = await master.pipeline([get], patiently);
  if (reply instanceof ReplyError) return 'missing';
  return reply === null ? 'free' : 'in use';
}

/** Throws a TribError. */
export async function measureHotkeys(
  master: NodeClient,
  count: number,
  measureMs: number,
  { clock, signal }: Context,
): Promise<Heated[]> {
  const start = [
    'HOTKEYS',
    'START',
    'METRICS',
    1,
    'CPU',
    'COUNT',
    count,
    'DURATION',
    Math.ceil(measureMs / 1000),
  ];
  const [, begun] = await master.callAllOrFail([start, get]);
  await poll(() => signal.aborted, { clock, timeoutMs: measureMs, pauseMs: 50 });
  const result = fieldsOf(await master.callOrFail(get, patiently));
  const since = 'collection-start-time-unix-ms';
  if (result.get(since) !== fieldsOf(begun).get(since))
    throw new TribError('failed', 'Somebody else has used HOTKEYS there meanwhile.');
  await master.pipeline([
    ['HOTKEYS', 'STOP'],
    ['HOTKEYS', 'RESET'],
  ]);
  const seconds = Math.max(1, Number(result.get('collection-duration-ms'))) / 1000;
  return Array.from(pairsOf(result.get('by-cpu-time-us')), ([key, microseconds]) => ({
    db: 0,
    key,
    heat: Number(microseconds) / seconds,
  }));
}

/** The reply is a list of one map. */
function fieldsOf(reply: Reply | undefined): Map<string, Reply | undefined> {
  return pairsOf(Array.isArray(reply) ? reply[0] : undefined);
}

function pairsOf(reply: Reply | undefined): Map<string, Reply | undefined> {
  const items = Array.isArray(reply) ? reply : [];
  return new Map(
    items.flatMap((name, at) =>
      at % 2 === 0 && Buffer.isBuffer(name) ? [[name.latin1Slice(), items[at + 1]] as const] : [],
    ),
  );
}
