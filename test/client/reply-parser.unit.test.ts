import { expect, it } from 'vitest';
import { ReplyParser } from '../../src/client/reply-parser.ts';

/** Feeds one read every `pauseMs`, and returns the replies and the message of the first failure. */
function parse(reads: readonly string[], pauseMs = 0): { replies: unknown[]; failure?: string } {
  const result: ReturnType<typeof parse> = { replies: [] };
  const parser = new ReplyParser({
    address: { host: 'a', port: 1 },
    onReply: (reply) => result.replies.push(reply),
    onFailure: ({ message }) => {
      result.failure = message;
    },
  });
  for (const [at, read] of reads.entries())
    if (result.failure === undefined) parser.feed(Buffer.from(read), at * pauseMs);
  return result;
}

it.each<[string, string[]]>([
  ['8 GB', ['$99999999999\r\n']],
  ['8 GB', ['*2\r\n:1\r\n$99999999999\r\n']],
  ['200000000 elements', ['*99999999999\r\n']],
  ['200000000 elements', ['*4000000000\r\n']],
  ['256 levels', [`${'*1\r\n'.repeat(200_000)}:1\r\n`]],
  ['256 levels', [`${'*1\r\n'.repeat(257)}:1\r\n`]],
  ['256 levels', ['*1\r\n'.repeat(257)]],
  ['4 MB', ['+', ...Array(5).fill('a'.repeat(1024 ** 2))]],
  ['20 seconds', [...'+'.padEnd(30, 'a')]],
  ['20 seconds', ['*1\r\n*1\r\n', ...'+'.padEnd(30, 'a')]],
])('refuses a reply above %s, with the address', (limit, reads) => {
  expect(parse(reads, 1000)).toEqual({
    replies: [],
    failure: expect.stringMatching(`^a:1 did not reply with the Redis protocol: .*${limit}`),
  });
});

it.each([`$${512 * 1024 ** 2}\r\nabc`, '*50000000\r\n:1\r\n'])('waits for the rest of %j', (start) => {
  expect(parse([start])).toEqual({ replies: [] });
});

it('reads strings and arrays that arrive at one byte a second', () => {
  const text = 'a'.repeat(100);
  const reply = `*2\r\n$100\r\n${text}\r\n*30\r\n${'+OK\r\n'.repeat(30)}`;
  const expected = [Buffer.from(text), Array(30).fill(Buffer.from('OK'))];
  expect(parse([...reply, ...reply], 1000)).toEqual({ replies: [expected, expected] });
});

it('reads a line that a long pause has split', () => {
  expect(parse([':1', '2\r\n:3', '4\r\n'], 600_000)).toEqual({ replies: [12, 34] });
});
