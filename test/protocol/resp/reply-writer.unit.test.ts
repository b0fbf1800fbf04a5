import { describe, expect, it } from 'vitest';
import { array, bulk, map, set } from '../../../src/protocol/resp/encode.ts';
import {
  bulkOfBytes,
  bulks,
  LongReply,
  ReplyTooLongError,
  ReplyWriter,
  tuple,
} from '../../../src/protocol/resp/reply-writer.ts';

describe.each([0, 2, 20_000])('a reply of %i items', (count) => {
  const texts = Array.from({ length: count }, (_, i) => `\xff\0${i}`);
  const items = texts.map(bulk);

  it('is a string only if it is short', () => {
    expect(bulks(texts).array() instanceof LongReply).toBe(count > 2);
  });

  it.each([2, 3] as const)('has the same bytes as a whole string in RESP%i', (resp) => {
    expect(String(bulks(texts).array())).toBe(array(items));
    expect(String(bulks(texts).set(resp))).toBe(set(items, resp));
    expect(String(bulks(texts).map(resp))).toBe(map(items, resp));
    expect(String(bulkOfBytes(Buffer.from(items.join(''), 'latin1')))).toBe(bulk(items.join('')));
  });

  it('keeps its place inside another reply', () => {
    const reply = tuple(bulk('a'), bulks(texts).array(), bulk('z'));
    const expected = array([bulk('a'), array(items), bulk('z')]);
    expect([String(reply), reply.length]).toEqual([expected, expected.length]);
  });
});

it('a reply above 512 MB is refused only after its last item', () => {
  const megabyte = bulkOfBytes(Buffer.alloc(2 ** 20));
  const writer = new ReplyWriter();
  for (let i = 0; i < 600; i++) writer.add(megabyte);
  expect(() => writer.array()).toThrow(ReplyTooLongError);
});
