/** The graph has the same links as in Redis 8: layer 0, because the number of further layers is random. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../../../src/core/random.ts';
import { parseReply } from '../../../helpers/clients/parse-reply.ts';
import { type Command, usePair } from '../../../helpers/compat/compat.ts';
import { randomVector } from '../../../helpers/data/vector-sets.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';

describeOn(['redis-8'], (server) => {
  const pair = usePair({ server });

  it.each([
    ['NOQUANT', 4, 8],
    ['NOQUANT', 16, 24],
    ['Q8', 5, 16],
    ['Q8', 16, 3],
  ])('%s with M %i and dimension %i', async (quantization, density, dimension) => {
    await pair().reset();
    const random = seededRandom(density);
    const add = (name: string): Command => {
      const vector = randomVector(random, dimension).latin1Slice();
      return ['VADD', 'k', 'FP32', vector, name, quantization, 'M', density];
    };
    const names = Array.from({ length: 120 }, (_, n) => `e${n}`);
    const removed = names.filter((_, n) => n % 9 === 4);
    const left = names.filter((name) => !removed.includes(name));
    const expectSameLinks = async (elements: readonly string[]): Promise<void> => {
      const replies = await pair().run(elements.map((name): Command => ['VLINKS', 'k', name]));
      const links = (texts: string[]): unknown[] =>
        texts.map((text, at) => [elements[at], (parseReply(text) as unknown[]).at(-1)]);
      expect(links(replies.redis)[0]).toEqual([elements[0], expect.arrayContaining([expect.any(String)])]);
      expect(links(replies.node)).toEqual(links(replies.redis));
    };
    await pair().run(names.map(add));
    await expectSameLinks(names);
    await pair().run(removed.map((name): Command => ['VREM', 'k', name]));
    await expectSameLinks(left);
    await pair().run([...left.slice(0, 10), 'new'].map(add));
    await expectSameLinks([...left, 'new']);
  });
});
