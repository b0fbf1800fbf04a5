import type { Random } from '../../../../src/core/random.ts';
import type { TestEngine } from '../../../helpers/servers/engines.ts';
import { type Standalone, startUndelayed } from '../../../helpers/servers/standalone.ts';

export const seed = 20261217;
export const KEYS = ['s', 't'];

export function start(engine: TestEngine, ...directives: string[]): Promise<Standalone> {
  const release = engine === 'bundled' ? ['--compatibility', 'redis-7.0'] : [];
  return startUndelayed(engine, ...release, ...directives);
}

/** Generates `count` random commands that change streams, with IDs from `first` on. */
export function commandsOf(random: Random, count: number, first: number): string[][] {
  const pick = (...words: string[]): string => words[random.below(words.length)] as string;
  const id = (): string => `${first + random.below(count)}-0`;
  return Array.from({ length: count }, (_, at): string[] => {
    const key = pick(...KEYS);
    const reader = [pick('g', 'h'), pick('anna', 'bob', 'carl')] as const;
    switch (random.below(12)) {
      case 0:
        return ['XGROUP', 'CREATE', key, reader[0], pick('0', '$', id()), 'MKSTREAM'];
      case 1:
        return ['XREADGROUP', 'GROUP', ...reader, 'NOACK', 'COUNT', '1', 'STREAMS', key, '>'];
      case 2:
      case 3:
        return ['XREADGROUP', 'GROUP', ...reader, 'COUNT', '3', 'STREAMS', key, '>'];
      case 4:
        return ['XACK', key, reader[0], id(), id(), id()];
      case 5:
        return ['XCLAIM', key, ...reader, '0', id(), id(), pick('FORCE', 'JUSTID'), 'RETRYCOUNT', '9'];
      case 6:
        return ['XAUTOCLAIM', key, ...reader, '0', id(), 'COUNT', '2'];
      case 7:
        return pick('a', 'b', 'c', 'd') === 'a'
          ? ['XTRIM', key, 'MAXLEN', '~', '50']
          : ['XDEL', key, id(), id()];
      case 8:
        return pick('a', 'b', 'c', 'd', 'e') === 'a'
          ? ['XGROUP', 'DELCONSUMER', key, ...reader]
          : ['XGROUP', 'CREATECONSUMER', key, ...reader];
      default:
        return ['XADD', key, `${first + at}-0`, pick('field', 'other'), String(at)];
    }
  });
}

/** Returns all information about the streams. Masks the fields in `unsent`, which are not replicated. */
export async function told(server: Standalone, unsent: readonly string[]): Promise<unknown[]> {
  const masked = (value: unknown, before?: unknown): unknown =>
    Array.isArray(value)
      ? value.map((item, at) => masked(item, value[at - 1]))
      : unsent.includes(String(before))
        ? 'unsent'
        : value;
  const replies: unknown[] = [];
  for (const key of KEYS)
    replies.push(masked(await server.client.call('XINFO', 'STREAM', key, 'FULL', 'COUNT', '0')));
  return replies;
}

export async function write(server: Standalone, commands: readonly string[][]): Promise<number> {
  const replies = await server.client.pipeline(commands);
  return replies.filter((reply) => !(reply instanceof Error)).length;
}
