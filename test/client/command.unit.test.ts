import RedisParser from 'redis-parser';
import { describe, expect, it } from 'vitest';
import { encodeCommands, nameOf, ReplyError, refusal } from '../../src/client/command.ts';
import { fc, forAll } from '../helpers/data/for-all.ts';

function decode(bytes: Buffer): Buffer[][] {
  const requests: Buffer[][] = [];
  const parser = new RedisParser({
    returnBuffers: true,
    returnReply: (request: Buffer[]) => requests.push(request),
    returnError: (error: Error) => {
      throw error;
    },
  });
  parser.execute(bytes);
  return requests;
}

describe('commands', () => {
  it('are encoded as bytes: strings in UTF-8, Buffers unchanged, numbers in decimal', async () => {
    const arg = fc.oneof(
      fc.string({ unit: 'grapheme' }),
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
      fc.integer(),
    );
    const command = fc.array(arg, { minLength: 1, maxLength: 12 });
    await forAll([fc.array(command, { maxLength: 5 })], (commands) => {
      const expected = commands.map((words) =>
        words.map((word) => (Buffer.isBuffer(word) ? word : Buffer.from(String(word)))),
      );
      expect(decode(encodeCommands(commands))).toEqual(expected);
    });
  });

  it('keep long arguments and long pipelines whole and in order', () => {
    const long = [Buffer.alloc(1025, 0xfe), 'x'.repeat(1025), 'ü'.repeat(513), Buffer.alloc(1024, 0x80)];
    const commands = [long, ...Array.from({ length: 3000 }, (_, n) => ['SET', `ü${n}`, 'v'.repeat(1000)])];
    const inHex = (words: readonly (string | Buffer)[]) =>
      words.map((word) => Buffer.from(word).toString('hex'));
    expect(decode(encodeCommands(commands)).map(inHex)).toEqual(commands.map(inHex));
  });

  it('are named without secret arguments', () => {
    expect(nameOf(['auth', 'hunter2'])).toBe('AUTH');
    expect(nameOf(['cluster', 'nodes'])).toBe('CLUSTER NODES');
    expect(nameOf(['SET', 'a', 'hunter2'])).toBe('SET');
  });

  it.each([
    ['NOAUTH Authentication required.', 'auth'],
    ['WRONGPASS invalid username-password pair', 'auth'],
    ['NOPERM this user has no permissions', 'auth'],
    ['ERR something else', 'failed'],
  ])('that fail with %s throw an error with code %s', (message, code) => {
    const error = refusal({ host: 'h', port: 1 }, ['GET', 'x'], new ReplyError(message));
    expect(error.code).toBe(code);
    expect(error.message).toBe(`h:1 refused GET: ${message}`);
  });
});
