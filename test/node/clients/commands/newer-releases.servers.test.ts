/** Users, messages and blocked clients, compared with newer servers. */
import { expect, it } from 'vitest';
import { itAnswersAlike, RawReplies, transaction, usePair } from '../../../helpers/compat/compat.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { until } from '../../../helpers/servers/servers.ts';

describeOn(['redis-8', 'valkey-8'], (server) => {
  const pair = usePair({ server });

  itAnswersAlike(pair, {
    'descriptions of users': [
      'ACL SETUSER a +@all -@hash -@slow +hget',
      'ACL SETUSER b +@all +client|id &news',
      'ACL SETUSER c on >x +config|get -config|get +config +config|set -config|set ~k',
      'ACL SETUSER c +get +GET -set +set|x',
      'ACL SETUSER d +@all skip-sanitize-payload (+get ~a -get)',
      'ACL GETUSER a',
      'ACL LIST',
      'ACL SETUSER b -@all +select|1 +select|2 -select',
      'ACL GETUSER b',
      'ACL DELUSER a b c d',
    ],
    'unbalanced parentheses of selectors': [
      'ACL SETUSER a on (+PING (+SELECT (+DEL ) ) )',
      'ACL SETUSER a on (+PING (+SELECT (+DEL )',
      'ACL SETUSER a on (+PING (+SELECT (+DEL',
      'ACL GETUSER a',
    ],
    'refused commands': [
      'ACL SETUSER u on >p +@all -set -config|set ~k* resetchannels &c*',
      'ACL DRYRUN u set k 1',
      'ACL DRYRUN u get x',
      'ACL DRYRUN u publish x 1',
      'AUTH u p',
      'SET a 1',
      'GET a',
      'PUBLISH d x',
      ['EVAL', "return redis.pcall('SET', 'k', '1')", 0],
      ['EVAL', "return redis.pcall('GET', 'a')", 0],
      ['EVAL', "return redis.pcall('PUBLISH', 'x', 'a')", 0],
      ...transaction('GET k', 'ACL SETUSER u -get', 'GET k'),
      'AUTH default x',
      'ACL DELUSER u',
    ],
    'invalid options of HELLO': ['CLIENT SETNAME a', 'HELLO 3 SETNAME b NOSUCH', 'CLIENT GETNAME'],
    'limits of numbers': [
      'WAIT 0 9223372036854775807',
      'WAIT 1 -1',
      'XREAD BLOCK 9223372036854775807 STREAMS x $',
      'XREADGROUP GROUP g c STREAMS a b c',
      'RPUSH l a',
      'LPOS l a RANK -9223372036854775808',
      'LPOS l a RANK -9223372036854775807',
    ],
  });

  it('sends the messages of a command to its own client after the reply', async () => {
    await pair().reset(3);
    await pair().same(
      'SUBSCRIBE c',
      ...transaction('PING a', 'PUBLISH c 1', 'PING b'),
      'PING',
      ['EVAL', "redis.call('PUBLISH', 'c', '2') return 'done'", 0],
      'PING',
    );
  });

  it('applies the last of repeated options of HELLO', async () => {
    await pair().reset();
    await pair().same('ACL SETUSER u on >p +@all');
    // The reply has the version of the server.
    await pair().run(['HELLO 2 AUTH u wrong AUTH u p SETNAME a SETNAME b']);
    await pair().same('ACL WHOAMI', 'CLIENT GETNAME', 'AUTH default x', 'ACL DELUSER u');
  });

  it('checks the permissions of a blocked client again when it continues', async () => {
    const replies: unknown[] = [];
    for (const { client, port, info } of [pair().redis, pair().node]) {
      await client.text('ACL', 'SETUSER', 'u', 'on', 'nopass', '+@all', '~*');
      const blocked = await RawReplies.open(port);
      await blocked.send(['AUTH u x']);
      const popped = blocked.send(['BLPOP l 0']);
      await until(async () => (await info('blocked_clients')) === '1', 'the blocked client');
      await client.text('ACL', 'SETUSER', 'u', 'resetkeys');
      await client.text('RPUSH', 'l', 'a');
      replies.push(await popped, await client.text('LLEN', 'l'));
      blocked.close();
      await client.text('ACL', 'DELUSER', 'u');
    }
    expect(replies.slice(2)).toEqual(replies.slice(0, 2));
    expect(replies[0]).toEqual(['-NOPERM No permissions to access a key\r\n']);
  });

  it('unblocks XREADGROUP like XREADGROUP without BLOCK if the stream is deleted or replaced', async () => {
    const replies: unknown[] = [];
    for (const { client, port, info } of [pair().redis, pair().node]) {
      for (const change of [
        ['DEL', 's'],
        ['SET', 's', '1'],
        ['XGROUP', 'DESTROY', 's', 'g'],
      ]) {
        await client.text('DEL', 's');
        await client.text('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
        using blocked = await RawReplies.open(port);
        const read = blocked.send(['XREADGROUP GROUP g c BLOCK 0 STREAMS s >']);
        await until(async () => (await info('blocked_clients')) === '1', 'the blocked client');
        await client.text(...(change as [string, ...string[]]));
        replies.push(await read);
      }
    }
    expect(replies.slice(3)).toEqual(replies.slice(0, 3));
  });

  it('counts the errors of blocked clients when the node becomes a replica', async () => {
    const counts: string[] = [];
    for (const { client, port, info } of [pair().redis, pair().node]) {
      await client.text('CONFIG', 'RESETSTAT');
      using blocked = await RawReplies.open(port);
      const popped = blocked.send(['BLPOP missing 0']);
      await until(async () => (await info('blocked_clients')) === '1', 'the blocked client');
      await client.text('REPLICAOF', '127.0.0.1', '1');
      expect(await popped).toEqual([expect.stringMatching(/^-UNBLOCKED force unblock/)]);
      counts.push(await info('errorstat_UNBLOCKED'));
      await client.text('REPLICAOF', 'NO', 'ONE');
    }
    expect(counts).toEqual(['count=1', 'count=1']);
  });

  it('CLIENT UNBLOCK with a timeout is no failure of the command', async () => {
    const counts: string[] = [];
    for (const { client, port, info } of [pair().redis, pair().node]) {
      await client.text('CONFIG', 'RESETSTAT');
      using blocked = await RawReplies.open(port);
      const [id = ''] = await blocked.send(['CLIENT ID']);
      const popped = blocked.send(['BLPOP missing 0']);
      await until(async () => (await info('blocked_clients')) === '1', 'the blocked client');
      await client.text('CLIENT', 'UNBLOCK', id.slice(1).trim());
      await popped;
      counts.push((await info('cmdstat_blpop')).replace(/usec.*?,.*?,/, ''));
    }
    expect(counts).toEqual(new Array(2).fill('calls=1,rejected_calls=0,failed_calls=0'));
  });

  it('counts a blocked command once it is answered', async () => {
    for (const { client, port, info } of [pair().redis, pair().node]) {
      await client.text('CONFIG', 'RESETSTAT');
      using blocked = await RawReplies.open(port);
      const [id = ''] = await blocked.send(['CLIENT ID']);
      const ownCommands = async () =>
        / tot-cmds=(\d+)/.exec(await client.text('CLIENT', 'LIST', 'ID', id.slice(1).trim()))?.[1];
      const popped = blocked.send(['BLPOP missing 0']);
      await until(async () => (await info('blocked_clients')) === '1', 'the blocked client');
      expect(await info('cmdstat_blpop')).toBe('');
      const before = await ownCommands();
      await client.text('RPUSH', 'missing', 'x');
      await popped;
      expect(await info('cmdstat_blpop')).toMatch(/^calls=1,/);
      // Only Valkey tells them.
      expect(await ownCommands()).toBe(before && String(Number(before) + 1));
    }
  });
});
