import { expect, it } from 'vitest';
import { encodeCommands } from '../../src/client/command.ts';
import { namesIn, plainLinesIn, readPackedScan } from '../../src/client/scan-page.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { SlotSet } from '../../src/protocol/slots/slot-set.ts';
import { fc, forAll } from '../helpers/data/for-all.ts';

it('A reply to SCAN is packed only if it is complete, and keeps every byte of its names', async () => {
  const name = fc.oneof(
    fc.uint8Array({ maxLength: 30, size: 'max' }),
    fc.constant(Buffer.from('\r\n$1\r\n')),
  );
  await forAll([fc.array(name.map((bytes) => Buffer.from(bytes))), fc.nat()], (names, cut) => {
    const bytes = Buffer.concat([Buffer.from('*2\r\n$2\r\n17\r\n'), encodeCommands([names])]);
    const { reply, end } = readPackedScan(Buffer.concat([bytes, Buffer.from('$1\r\nx\r\n')])) ?? {};
    const [cursor, list] = reply as Buffer[];
    expect([String(cursor), namesIn(list), end]).toEqual(['17', namesIn(names), bytes.length]);
    expect(readPackedScan(bytes.subarray(0, cut % bytes.length))).toBeUndefined();
  });
});

it('The names in the wanted slots become lines, unless one has to be escaped', () => {
  const slots = new SlotSet(['a b', '', 'tag', '{}'].map(keySlot));
  const linesOf = (...names: string[]) => plainLinesIn(encodeCommands([names]).subarray(4), slots);
  const lines = linesOf('a b', 'other', '', 'a long {tag}', '{other}', '{}');
  expect(lines).toEqual({ text: 'a b\n\na long {tag}\n{}\n', length: 4 });
  for (const odd of ['\n', '\\', '\x7f', 'é']) expect(linesOf('a', `b${odd}`)).toBeUndefined();
});
