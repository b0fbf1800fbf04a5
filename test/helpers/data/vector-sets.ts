/** Creates vector sets of all kinds, and reads everything that clients can see of them. */
import { type Random, seededRandom } from '../../../src/core/random.ts';
import type { RawConnection } from '../clients/raw-connection.ts';
import { run } from './expiring-hashes.ts';
import { plainOf } from './readable-data.ts';

type Words = readonly (string | Buffer | number)[];

const DIMENSION = 20;
const ELEMENTS = 150;

export function randomVector(random: Random, dimension = DIMENSION): Buffer {
  const numbers = Float32Array.from({ length: dimension }, () => random.below(2 ** 24) / 2 ** 23 - 1);
  return Buffer.from(numbers.buffer);
}

const kinds: Readonly<Record<string, { readonly before?: Words; readonly after: Words }>> = {
  full: { after: ['NOQUANT'] },
  bytes: { after: ['M', 5] },
  signs: { after: ['BIN'] },
  reduced: { before: ['REDUCE', 7], after: [] },
};

export const vectorKeys = Object.keys(kinds);

/** Creates a vector set of each kind, with attributes, updates and deletions. */
export async function addVectorSets(client: RawConnection): Promise<void> {
  const random = seededRandom(7);
  for (const [key, { before = [], after }] of Object.entries(kinds)) {
    const add = (name: string, ...more: Words): Words => [
      ...['VADD', key, ...before, 'FP32', randomVector(random), name],
      ...[...after, ...more],
    ];
    const names = Array.from({ length: ELEMENTS }, (_, n) => `e${n}`);
    await run(
      client,
      names.map((name, n) => add(name, ...(n % 3 === 0 ? ['SETATTR', `{"n":${n}}`] : []))),
    );
    await run(
      client,
      names.slice(0, 20).map((name) => add(name)),
    );
    await run(
      client,
      names.slice(40, 60).map((name) => ['VREM', key, name]),
    );
    await run(client, [['VSETATTR', key, 'e1', '{"n":1}']]);
  }
}

/**
 * Returns elements with their scores and attributes, sorted by name, because servers differ in the order of equal
 * scores. The scores are numbers, because Redis sometimes prints one digit more than necessary.
 */
async function scoresOf(client: RawConnection, query: Words): Promise<unknown[]> {
  const items = plainOf(await client.call(...query, 'WITHSCORES', 'WITHATTRIBS')) as unknown[];
  const elements = Array.from({ length: items.length / 3 }, (_, at) => {
    const [name, score, attribute] = items.slice(3 * at);
    return [name, Number(score), attribute];
  });
  return elements.sort();
}

/** The replies of commands that read the sets. Links are sorted, because loading a set sorts them. */
export async function readVectorSets(client: RawConnection, links: boolean): Promise<unknown> {
  const random = seededRandom(8);
  const found: unknown[] = [];
  for (const key of vectorKeys) {
    const query = randomVector(random);
    const commands: Words[] = [
      ['VCARD', key],
      ['VEMB', key, 'e70', 'RAW'],
      ['VGETATTR', key, 'e3'],
      ['DEBUG', 'DIGEST-VALUE', key],
    ];
    found.push(key, ...(await client.pipeline(commands)).map(plainOf));
    for (const filter of [[], ['FILTER', '.n > 20']])
      found.push(await scoresOf(client, [...['VSIM', key, 'FP32', query, 'COUNT', ELEMENTS], ...filter]));
    if (!links) continue;
    const info = plainOf(await client.call('VINFO', key)) as unknown[];
    const replies = await client.pipeline([0, 25, 70, 149].map((n) => ['VLINKS', key, `e${n}`]));
    found.push(info.filter((_, at) => at !== info.indexOf('vset-uid') + 1));
    found.push(replies.map((reply) => (plainOf(reply) as string[][]).map((layer) => [...layer].sort())));
  }
  return found;
}
