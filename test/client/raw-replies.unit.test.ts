import { expect, it } from 'vitest';
import { type Command, encodeCommands, type Reply, ReplyError } from '../../src/client/command.ts';
import { KeyList, withRawReply } from '../../src/client/key-list.ts';
import { numbersIn, ReplyFramer, stringsIn } from '../../src/client/raw-replies.ts';
import { fc, forAll } from '../helpers/data/for-all.ts';

const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');
const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const names = ['a', '', '$0\r\n\r\n', '\xff\x00', 'x'.repeat(2000)];
const keys = KeyList.of(names.map(bytesOf));

function frame(commands: readonly Command[], stream: string, cuts: readonly number[] = []) {
  const [raw, parsed]: [Reply[], Buffer[]] = [[], []];
  const framer = new ReplyFramer(
    (bytes) => parsed.push(bytes),
    (reply) => raw.push(reply),
  );
  framer.expect(commands);
  const ends = [...cuts.map((cut) => cut % stream.length).sort((a, b) => a - b), stream.length];
  for (const [at, end] of ends.entries()) framer.feed(bytesOf(stream.slice(ends[at - 1] ?? 0, end)));
  return { raw, parsed: Buffer.concat(parsed).latin1Slice() };
}

it('A question about many keys has the bytes of the commands for each, whatever its name', () => {
  const about = (key: Buffer | string) => ['MEMORY', 'USAGE', key, 'SAMPLES', 0];
  const each = keys.toBuffers().flatMap((key) => [['ASKING'], about(key)]);
  expect(encodeCommands([keys.ask(about(''), true)])).toEqual(encodeCommands(each));
  expect(encodeCommands([keys.after(['DEL'])])).toEqual(encodeCommands([['DEL', ...keys.toBuffers()]]));
});

it('A list of keys is read from its raw reply', () => {
  expect(KeyList.in(bytesOf(`*5\r\n${names.map(bulk).join('')}`)).names).toEqual(names);
  expect(KeyList.in(new ReplyError('ERR')).names).toEqual([]);
});

it('Raw replies are told from the others, wherever the packets end', async () => {
  const values = [bulk('\r\n-ERR\r\n'), '$-1\r\n', bulk(''), '-ASK 1 127.0.0.1:7001\r\n', bulk('*2')].join(
    '',
  );
  const [nested, list] = [`*2\r\n*1\r\n:-7\r\n${bulk('$9')}`, `*1\r\n${bulk('k')}`];
  const commands = [['ROLE'], keys.ask(['DUMP', '']), ['PING'], withRawReply(['KEYS', '*']), ['PING']];
  await forAll([fc.array(fc.nat())], {}, (cuts) => {
    expect(frame(commands, `${nested}${values}+PONG\r\n${list}*-1\r\n`, cuts)).toEqual({
      raw: [bytesOf(values), bytesOf(list)],
      parsed: `${nested}+PONG\r\n*-1\r\n`,
    });
  });
  expect(stringsIn(bytesOf(values)).map((value) => value?.latin1Slice())).toEqual([
    ...['\r\n-ERR\r\n', undefined, '', undefined, '*2'],
  ]);
});

it('A refusal of one key stands for the whole question, and a redirection does not', () => {
  const question = keys.slice(0, 2).ask(['PTTL', '']);
  expect(frame([question], ':5\r\n-NOPERM no\r\n').raw).toEqual([new ReplyError('NOPERM no')]);
  const [raw] = frame([question], ':-1\r\n-ASK 1 127.0.0.1:7001\r\n').raw;
  expect(numbersIn(raw as Buffer, -2)).toEqual([-1, -2]);
});
