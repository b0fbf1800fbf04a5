import { describe, expect, it } from 'vitest';
import { allRows } from '../../../../src/node/command-list.ts';
import { commandInfos } from '../../../helpers/compat/command-replies.ts';
import { itAnswersAlike, usePair } from '../../../helpers/compat/compat.ts';
import { needs } from '../../../helpers/servers/engines.ts';

describe('COMMAND compared with redis-server', needs('redis-server'), () => {
  const pair = usePair();

  it('describes all commands and subcommands like redis-server', async () => {
    const { redis, node } = await pair().run(['COMMAND']);
    const theirs = commandInfos(redis[0] ?? '');
    const ours = commandInfos(node[0] ?? '');
    expect(ours.size).toBeGreaterThan(allRows.length);
    expect(ours).toEqual(theirs);
  });

  // The order of long lists differs between servers, so request single commands or patterns that match one.
  itAnswersAlike(pair, {
    COUNT: ['COMMAND COUNT'],
    INFO: ['COMMAND INFO nosuch get config|get nosuch|get get|get', 'COMMAND INFO GET'],
    LIST: [
      'COMMAND LIST FILTERBY MODULE nosuch',
      'COMMAND LIST FILTERBY ACLCAT nosuch',
      'COMMAND LIST FILTERBY PATTERN xgroup|createc*',
      'COMMAND LIST FILTERBY PATTERN XGROUP|CREATEC*',
      'COMMAND LIST FILTERBY PATTERN nosuch*',
      'COMMAND LIST FILTERBY NOSUCH x',
      'COMMAND LIST FILTERBY PATTERN',
      'COMMAND LIST nosuch',
      'COMMAND LIST FILTERBY PATTERN a b',
    ],
    DOCS: ['COMMAND DOCS nosuch', 'COMMAND DOCS nosuch|get nosuch'],
    GETKEYS: [
      'COMMAND GETKEYS GET a',
      'COMMAND GETKEYS MSET a 1 b 2',
      'COMMAND GETKEYS MSET a 1 b',
      'COMMAND GETKEYS EVAL x 2 a b c',
      'COMMAND GETKEYS EVAL x 3 a b',
      'COMMAND GETKEYS EVAL x 0 a',
      'COMMAND GETKEYS SORT a BY w_* GET o_* STORE b',
      'COMMAND GETKEYS SORT a STORE b STORE c',
      'COMMAND GETKEYS ZUNIONSTORE d 2 a b WEIGHTS 1 2',
      'COMMAND GETKEYS XREAD COUNT 1 STREAMS a b 0 0',
      'COMMAND GETKEYS XREADGROUP GROUP g c STREAMS a b 0 0',
      'COMMAND GETKEYS XREAD COUNT 1 a b',
      'COMMAND GETKEYS MIGRATE h 1 k 0 1',
      'COMMAND GETKEYS GEORADIUS k 0 0 1 m STORE a STOREDIST b',
      'COMMAND GETKEYS LMPOP 2 a b LEFT',
      'COMMAND GETKEYS BLMPOP 0 2 a b LEFT',
      'COMMAND GETKEYS OBJECT ENCODING a',
      'COMMAND GETKEYS OBJECT NOSUCH a',
      'COMMAND GETKEYS MEMORY USAGE a',
      'COMMAND GETKEYS PING x',
      'COMMAND GETKEYS SPUBLISH a b',
      'COMMAND GETKEYS NOSUCH x',
      'COMMAND GETKEYS GET',
      'COMMAND GETKEYS',
      ['COMMAND', 'GETKEYS', 'MIGRATE', 'h', 1, '', 0, 1, 'KEYS', 'a', 'b'],
    ],
    GETKEYSANDFLAGS: [
      'COMMAND GETKEYSANDFLAGS GET a',
      'COMMAND GETKEYSANDFLAGS SET a 1',
      'COMMAND GETKEYSANDFLAGS SET a 1 GET',
      'COMMAND GETKEYSANDFLAGS LMOVE a b LEFT RIGHT',
      'COMMAND GETKEYSANDFLAGS BITFIELD a GET u8 0',
      'COMMAND GETKEYSANDFLAGS BITFIELD a SET u8 0 1',
      'COMMAND GETKEYSANDFLAGS SORT a STORE b',
      'COMMAND GETKEYSANDFLAGS ZUNIONSTORE d 2 a b',
      'COMMAND GETKEYSANDFLAGS EVAL x 2 a b',
      'COMMAND GETKEYSANDFLAGS NOSUCH a',
    ],
    'invalid arguments': ['COMMAND NOSUCH', 'COMMAND COUNT x', 'COMMAND HELP'],
  });
});
