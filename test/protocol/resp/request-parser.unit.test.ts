import { describe, expect, it } from 'vitest';
import { request } from '../../../src/protocol/resp/encode.ts';
import { RequestParser } from '../../../src/protocol/resp/request-parser.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

/** Parses `input` in chunks that end at `cuts`. */
function parse(
  input: Buffer,
  cuts: readonly number[] = [],
  setUp: (parser: RequestParser) => void = () => {},
) {
  const parser = new RequestParser();
  setUp(parser);
  const requests: string[][] = [];
  let start = 0;
  for (const end of [...cuts, input.length]) {
    // Overwrite each chunk afterwards, because the parser must not rely on memory of the caller.
    const piece = Buffer.from(input.subarray(start, end));
    start = end;
    parser.feed(piece);
    for (let next = parser.next(); next !== undefined; next = parser.next()) requests.push(next);
    parser.keep();
    piece.fill(0x2a);
  }
  return { requests, parser };
}

const everyByte = (input: Buffer): number[] =>
  Array.from({ length: Math.max(0, input.length - 1) }, (_, i) => i + 1);

const arg = fc.uint8Array({ maxLength: 60 }).map((array) => Buffer.from(array).toString('latin1'));
const args = fc.array(arg, { minLength: 1, maxLength: 6 });

describe('RequestParser', () => {
  it.each([
    ['*1\r\n$4\r\nPING\r\n', [['PING']]],
    ['*2\r\n$3\r\nGET\r\n$0\r\n\r\n', [['GET', '']]],
    ['PING\r\n', [['PING']]],
    ['PING\n', [['PING']]],
    ['\r\n\r\nPING\r\n', [['PING']]],
    ['SET a "b c"\r\n', [['SET', 'a', 'b c']]],
    ['*0\r\nPING\r\n', [['PING']]],
    ['*-1\r\nPING\r\n', [['PING']]],
    ['*-10\r\n*1\r\n$1\r\na\r\n', [['a']]],
    // Like Redis, ignore what replaces the line break after an argument, and the second byte of the one after a count.
    ['*1\r\n$1\r\naXYPING\r\n', [['a'], ['PING']]],
    ['*1\rX$1\rYa\r\n', [['a']]],
  ])('parses %j', (text, requests) => {
    expect(parse(bytes(text)).requests).toEqual(requests);
    expect(parse(bytes(text), everyByte(bytes(text))).requests).toEqual(requests);
  });

  it('parses what request() encoded, in any chunks', async () => {
    await forAll(
      [fc.array(args, { maxLength: 5 }), fc.array(fc.nat(), { minLength: 500 })],
      (requests, numbers) => {
        const input = bytes(requests.map(request).join(''));
        const cuts: number[] = [];
        for (const number of numbers) {
          const next = (cuts.at(-1) ?? 0) + 1 + (number % 50);
          if (next >= input.length) break;
          cuts.push(next);
        }
        const { requests: read, parser } = parse(input, cuts);
        expect(read).toEqual(requests);
        expect(parser.consumedBytes).toBe(input.length);
        expect(parser.pendingBytes).toBe(0);
      },
    );
  });

  it('behaves the same with and without reading ahead', async () => {
    type Step = 'keep' | 'log in' | 'log out' | { feed: number } | { take: number };
    const step: fc.Arbitrary<Step> = fc.oneof(
      fc.record({ take: fc.integer({ min: 1, max: 20 }) }),
      fc.record({ feed: fc.integer({ min: 1, max: 400 }) }),
      fc.constantFrom('keep' as const, 'log in' as const, 'log out' as const),
    );
    /** Returns the observable state of a parser after each step. */
    const trace = (parser: RequestParser, input: Buffer, steps: readonly Step[]): unknown[] => {
      let fed = 0;
      return steps.map((each) => {
        const read: unknown[] = [];
        if (each === 'keep') parser.keep();
        else if (typeof each === 'string') parser.authRequired = each === 'log out';
        else if ('take' in each) for (let i = each.take; i > 0; i--) read.push(parser.next());
        else {
          // Feed even if requests are pending, as with a blocked connection.
          parser.feed(Buffer.from(input.subarray(fed, fed + each.feed)));
          fed += each.feed;
        }
        const { consumedBytes, pendingBytes, bufferedBytes, fedBytes, error } = parser;
        return { read, consumedBytes, pendingBytes, bufferedBytes, fedBytes, error };
      });
    };
    await forAll(
      [fc.array(args, { maxLength: 40 }), fc.array(step, { maxLength: 40 })],
      (requests, steps) => {
        const input = bytes(requests.map(request).join(''));
        const all = [...steps, { feed: input.length }, { take: 41 }];
        const ahead: (readonly string[])[] = [];
        const reading = new RequestParser(undefined, (read) => ahead.push(...read));
        expect(trace(reading, input, all)).toEqual(trace(new RequestParser(), input, all));
        for (const read of ahead) expect(requests).toContainEqual(read);
      },
    );
  });

  it('reports requests that arrived together before it returns the first', () => {
    const batches: string[][][] = [];
    const parser = new RequestParser(undefined, (requests) =>
      batches.push(requests.map((read) => [...read])),
    );
    const requests = Array.from({ length: 20 }, (_, i) => ['GET', `key:${i}`]);
    parser.feed(bytes(requests.map(request).join('')));
    expect(parser.next()).toEqual(requests[0]);
    expect(batches).toEqual([requests.slice(0, 16)]);
    for (const expected of requests.slice(1)) expect(parser.next()).toEqual(expected);
    expect(batches).toEqual([requests.slice(0, 16), requests.slice(16)]);
    parser.feed(bytes(request(['PING'])));
    expect(parser.next()).toEqual(['PING']);
    expect(batches.length).toBe(2);
  });

  it('parses input that arrives byte by byte', async () => {
    await forAll([fc.array(args, { maxLength: 3 })], { numRuns: 30 }, (requests) => {
      const input = bytes(requests.map(request).join(''));
      expect(parse(input, everyByte(input)).requests).toEqual(requests);
    });
  });

  it('counts only complete requests as consumed', () => {
    const parser = new RequestParser();
    parser.feed(bytes('\r\n*1\r\n$4\r\nPING\r\n*2\r\n$4\r\nECHO\r\n$3\r\nab'));
    expect(parser.next()).toEqual(['PING']);
    expect(parser.consumedBytes).toBe(16);
    expect(parser.next()).toBeUndefined();
    expect(parser.consumedBytes).toBe(16);
    parser.feed(bytes('c\r\n'));
    expect(parser.next()).toEqual(['ECHO', 'abc']);
    expect(parser.consumedBytes).toBe(16 + 4 + 10 + 9);
  });

  it('parses a large argument from many chunks', () => {
    const value = 'x'.repeat(3_000_000);
    const input = bytes(request(['SET', 'key', value]));
    const cuts = Array.from({ length: Math.floor(input.length / 1000) }, (_, i) => (i + 1) * 1000 - 1);
    expect(parse(input, cuts).requests).toEqual([['SET', 'key', value]]);
  });

  it.each([
    ['*x\r\n', 'invalid multibulk length', 'invalid mbulk count'],
    ['*2147483648\r\n', 'invalid multibulk length', 'invalid mbulk count'],
    ['*01\r\n', 'invalid multibulk length', 'invalid mbulk count'],
    ['*1\r\n$x\r\n', 'invalid bulk length', 'invalid bulk length'],
    ['*1\r\n$-1\r\n', 'invalid bulk length', 'invalid bulk length'],
    ['*1\r\n$536870913\r\n', 'invalid bulk length', 'invalid bulk length'],
    ['*1\r\n$99999999999999999999\r\n', 'invalid bulk length', 'invalid bulk length'],
    ['*2\r\n$1\r\na\r\n:1\r\n', "expected '$', got ':'", 'expected $ but got something else'],
    ['SET "a\r\n', 'unbalanced quotes in request', 'unbalanced quotes in inline request'],
    [`*${'1'.repeat(70000)}`, 'too big mbulk count string', 'too big mbulk count string'],
    [`*1\r\n$${'1'.repeat(70000)}`, 'too big bulk count string', 'too big bulk count string'],
    ['x'.repeat(70000), 'too big inline request', 'too big inline request'],
    [`\0${'x'.repeat(60000)}\n${'x'.repeat(10000)}`, 'too big inline request', 'too big inline request'],
  ])('rejects %.20j', (text, error, reason) => {
    const { requests, parser } = parse(bytes(`PING\r\n${text}`));
    expect(requests).toEqual([['PING']]);
    expect(parser.error).toBe(`Protocol error: ${error}`);
    expect(parser.errorReason).toBe(reason);
    parser.feed(bytes('PING\r\n'));
    expect(parser.next()).toBeUndefined();
  });

  it('limits the requests of unauthenticated clients', () => {
    const unauthenticated = (parser: RequestParser): void => {
      parser.authRequired = true;
    };
    const small = request(['AUTH', 'x'.repeat(16384)]);
    expect(parse(bytes(small), [], unauthenticated).requests).toHaveLength(1);
    expect(parse(bytes('*11\r\n'), [], unauthenticated).parser.error).toBe(
      'Protocol error: unauthenticated multibulk length',
    );
    expect(parse(bytes('*1\r\n$16385\r\n'), [], unauthenticated).parser.error).toBe(
      'Protocol error: unauthenticated bulk length',
    );
  });

  it('accepts only multibulk requests and empty lines from a master', () => {
    const master = (parser: RequestParser): void => {
      parser.fromMaster = true;
      parser.maxBulkBytes = Number.POSITIVE_INFINITY;
    };
    const { requests, parser } = parse(bytes('\n\r\n*1\r\n$4\r\nPING\r\n'), [], master);
    expect(requests).toEqual([['PING']]);
    expect(parser.consumedBytes).toBe(17);
    expect(parse(bytes('PING\r\n'), [], master).parser.error).toContain('Protocol error');
  });

  it('accepts only multibulk requests and annotations from a file', () => {
    const file = (parser: RequestParser): void => {
      parser.fromFile = true;
    };
    const text = '#TS:1628217470\r\n*1\r\n$4\r\nPING\r\n#\n*1\r\n$1\r\na\r\n#TS:1\r\n';
    for (const cuts of [[], everyByte(bytes(text))]) {
      const { requests, parser } = parse(bytes(text), cuts, file);
      expect(requests).toEqual([['PING'], ['a']]);
      expect([parser.pendingBytes, parser.consumedBytes]).toEqual([0, text.length]);
    }
    for (const wrong of ['PING\r\n', 'x', '\r\n', '\0', '*0\r\n', '*-1\r\n'])
      expect(parse(bytes(`*1\r\n$1\r\na\r\n${wrong}`), [], file).parser.error, wrong).toBeDefined();
    for (const cutOff of ['*', '*1', '*1\r', '*1\r\n$1\r\na', '#TS:1'])
      expect(parse(bytes(cutOff), [], file).parser, cutOff).toMatchObject({
        error: undefined,
        consumedBytes: 0,
      });
  });

  it('returns the pending bytes', () => {
    const { parser } = parse(bytes('PING\r\n*1\r\n$10\r\nabc'));
    expect(parser.pendingSample(2)).toBe('ab');
  });

  it('parses corrupt requests the same in any chunks', async () => {
    const damage = fc.record({ at: fc.nat(), value: fc.nat(255), cut: fc.nat(), cuts: fc.boolean() });
    await forAll(
      [fc.array(args, { minLength: 1, maxLength: 4 }), damage],
      { numRuns: 500 },
      (requests, { at, value, cut, cuts }) => {
        const input = bytes(requests.map(request).join(''));
        input[at % input.length] = value;
        const damaged = input.subarray(0, (cut % input.length) + 1);
        const whole = parse(damaged);
        const pieces = parse(damaged, cuts ? everyByte(damaged) : []);
        expect(pieces.requests).toEqual(whole.requests);
        expect(pieces.parser.error).toBe(whole.parser.error);
        for (const one of whole.requests) expect(one.length).toBeGreaterThan(0);
      },
    );
  });

  it('parses random bytes the same in any chunks', async () => {
    await forAll([fc.uint8Array({ maxLength: 300 })], { numRuns: 500 }, (array) => {
      const input = Buffer.from(array);
      const whole = parse(input);
      const pieces = parse(input, everyByte(input));
      expect(pieces.requests).toEqual(whole.requests);
      expect(pieces.parser.error).toBe(whole.parser.error);
    });
  });
});
