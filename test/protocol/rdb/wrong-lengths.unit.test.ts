import { expect, it } from 'vitest';
import { RdbScanner } from '../../../src/protocol/rdb/scanner.ts';

const terabyte = '\x81\0\0\x01\0\0\0\0\0';

it.each([
  ['a key', '\0\x80\x10\0\0\0'],
  ['a string', `\0\x01k${terabyte}`],
  ['a set', `\x02\x01k${terabyte}\x01a`],
  ['an element', `\x02\x01k\x02\x01a${terabyte}`],
])('refuses %s that is longer than its file, without waiting for the rest', (_, item) => {
  const start = Buffer.from(`REDIS0011\xfe\0${item}`, 'latin1');
  expect(() => new RdbScanner({ fileBytes: 1e6 }).feed(start)).toThrow('ended early, after 1000000 bytes');
});

it('reads a file of known size byte by byte', () => {
  const file = Buffer.from(`REDIS0011\xfe\0\x02\x01k\x30${'\0'.repeat(48)}\xff${'\0'.repeat(8)}`, 'latin1');
  const scanner = new RdbScanner({ fileBytes: file.length });
  expect([...file].flatMap((byte) => scanner.feed(Buffer.of(byte)))).toHaveLength(1);
  scanner.end();
});
