import { describe, expect, it } from 'vitest';
import { CommandLog } from '../../../src/cli/verbose/command-log.ts';
import { type Commands, type Reply, ReplyError } from '../../../src/client/command.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { TribError } from '../../../src/core/errors.ts';

const [ok, queued] = [Buffer.from('OK'), Buffer.from('QUEUED')];
const error = (text: string) => new ReplyError(text);

function linesOf(commands: Commands, replies: Reply[], failure?: TribError): string[] {
  let text = '';
  const log = new CommandLog({ ...systemClock, nowMs: () => 0 }, (lines) => (text += lines));
  log.onRequest({ host: 'a', port: 1 }, commands)(replies, failure);
  log.flush();
  return text
    .replaceAll(/^1970-01-01T00:00:00.000Z a:1 | \(0 ms\)|, 0 ms/gm, '')
    .split('\n')
    .slice(0, -1);
}

describe('the log of --verbose', () => {
  it.each<[string, Reply, string]>([
    ['MIGRATE b 2  0 9 AUTH2 me secret KEYS k l', ok, 'MIGRATE b 2 "" 0 <timeout> ... -> OK (2 keys)'],
    [
      'MIGRATE b 2 secret 0 9',
      error('ERR Target instance replied with error: NOPERM secret'),
      'MIGRATE b 2 ... -> (error) ERR Target instance replied with error: NOPERM ...',
    ],
    ['CONFIG SET requirepass 1234', ok, 'CONFIG SET requirepass ... -> OK'],
    [
      'CONFIG SET secret requirepass',
      error("ERR Unknown option 'secret'"),
      'CONFIG SET ... -> (error) ERR ...',
    ],
    [
      'CONFIG SET cluster-node-timeout 5 masterauth secret',
      ok,
      'CONFIG SET cluster-node-timeout 5 ... -> OK',
    ],
    ['acl setuser me >secret', error("ERR in modifier '>secret'"), 'ACL SETUSER ... -> (error) ERR ...'],
    ['RESTORE k 0 secret', ok, 'RESTORE ... -> OK'],
    ['EVAL secret 0', error('SECRET'), 'EVAL ... -> (error) ...'],
    ['GETDEL k', Buffer.from('secret'), 'GETDEL ... -> (string)'],
    ['INCR k', 1234, 'INCR ... -> (integer)'],
    ['secret', error("ERR unknown command 'secret'"), '(unknown) -> (error) ERR unknown command ...'],
    ['config secret', error("ERR unknown subcommand 'secret'."), '(unknown) ... -> (error) ERR ...'],
    [
      'CLUSTER ADDSLOTS 1 2 3',
      error('ERR Slot 2 is busy'),
      'CLUSTER ADDSLOTS 1-3 -> (error) ERR Slot 2 is busy',
    ],
  ])('shows only what is safe of %s', (command, reply, line) => {
    expect(linesOf([command.split(' ')], [reply])).toEqual([line]);
  });

  it('leaves out logins and reads', () => {
    expect(
      linesOf(
        [
          ['AUTH', 'secret'],
          ['CLUSTER', 'NODES'],
        ],
        [ok, ok],
      ),
    ).toEqual([]);
  });

  it('has the results of a transaction', () => {
    const closing = [1, 2, 3].map((slot) => ['CLUSTER', 'SETSLOT', slot, 'STABLE']);
    expect(
      linesOf([['MULTI'], ...closing, ['EXEC']], [ok, queued, queued, queued, [ok, ok, error('ERR no')]]),
    ).toEqual([
      'CLUSTER SETSLOT 1-2 STABLE -> OK (2 commands)',
      'CLUSTER SETSLOT 3 STABLE -> (error) ERR no',
    ]);
  });

  it('says which commands got no reply', () => {
    const batch = { name: 'RESTORE', length: 3, bytes: Buffer.from('secret') };
    expect(linesOf(batch, [ok], new TribError('timeout', ''))).toEqual([
      'RESTORE ... -> OK',
      'RESTORE ... -> no reply: timed out (2 commands)',
    ]);
  });
});
