/**
 * Uses the two commands that are named HOTKEYS. Redis 8.6 has one measurement of processor time and bytes, which a client
 * starts. Valkey 9.2 counts accesses all the time if a setting says so, and reports its last complete window.
 */
import type { Reply } from '../../../client/command.ts';
import { ReplyError } from '../../../client/command.ts';
import type { NodeClient } from '../../../client/node-client.ts';
import type { Context } from '../../../context/context.ts';
import { TribError } from '../../../core/errors.ts';
import { poll } from '../../../core/poll.ts';
import { lacksPermission } from '../../../protocol/text/server-replies.ts';
import { askSettings } from '../../../survey/ask-settings.ts';
import { patiently } from '../../../survey/each-node.ts';
import type { KeyName } from '../../../transfer/write/entries.ts';

/** With `isTraffic`, `heat` is bytes a second. */
export type Heated = KeyName & { readonly heat: number; readonly isTraffic?: boolean };
export type Found = Heated & { readonly master: string };

/** Of Redis: "free", or with a measurement that is "running" or "finished". Of Valkey: "tracking" or "off". */
export type HotkeysState = 'missing' | 'denied' | 'free' | 'running' | 'finished' | 'tracking' | 'off';

/** The limit of the servers. */
export const maxHottest = 64;

const get = ['HOTKEYS', 'GET'];

/** Throws a TribError. */
export async function askHotkeys(master: NodeClient): Promise<HotkeysState> {
  const [reply] = await master.pipeline([get], patiently);
  if (reply === null) return 'free';
  if (reply instanceof ReplyError && lacksPermission(reply.message)) return 'denied';
  if (!Array.isArray(reply)) return 'missing';
  if (reply.length === 0) {
    const name = 'hotkeys-top-k';
    return Number((await askSettings(master, [name]))?.get(name)) > 0 ? 'tracking' : 'off';
  }
  const fields = fieldsOf(reply);
  if (fields.has('qps')) return 'tracking';
  if (!fields.has('tracking-active')) return 'missing';
  return fields.get('tracking-active') === 0 ? 'finished' : 'running';
}

/** For Valkey. Throws a TribError. */
export async function readTrackedKeys(master: NodeClient): Promise<Heated[]> {
  const reply = await master.callOrFail(get, patiently);
  return (Array.isArray(reply) ? reply : []).map(pairsOf).flatMap((fields) => {
    const key = fields.get('key');
    return Buffer.isBuffer(key)
      ? { db: Number(fields.get('db')), key: key.latin1Slice(), heat: Number(fields.get('qps')) }
      : [];
  });
}

/**
 * For Redis. If trib is killed, DURATION ends the measurement, but its results stay until HOTKEYS RESET.
 * Throws a TribError.
 */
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
    2,
    'CPU',
    'NET',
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
  const ranking = (name: string, isTraffic: boolean): Heated[] =>
    Array.from(pairsOf(result.get(name)), ([key, sum]) => ({
      db: 0,
      key,
      heat: Number(sum) / seconds,
      isTraffic,
    }));
  return [...ranking('by-cpu-time-us', false), ...ranking('by-net-bytes', true)];
}

/** Of the first map in a list. Redis sends only one. */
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
