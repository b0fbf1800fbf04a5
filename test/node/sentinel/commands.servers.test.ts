import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { commandDocs, commandInfos } from '../../helpers/compat/command-replies.ts';
import { type Command, RawReplies } from '../../helpers/compat/compat.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { startSentinel, type TestSentinel } from '../../helpers/servers/sentinels.ts';
import { until } from '../../helpers/servers/servers.ts';

/** Nothing listens there: the state of the master does not change during the tests. */
const master = 'sentinel monitor mymaster 127.0.0.1 1 2';

/** Durations and commands without a reply, which depend on the time since the start. */
const timed =
  /(\r\n(?:last-\w+(?:-\w+)*|role-reported-time|info-refresh|link-pending-commands|[so]-down-time)\r\n)\$\d+\r\n\d+/g;

/** The flags of the master while a Sentinel tries to connect to it, as it does every second. */
const connecting = /\$6\r\nmaster\r\n(?=\$21\r\nlink-pending-commands)/g;

/** A reply without durations, and with the flags that the master has between two attempts to connect. */
function steady(reply: string): string {
  return reply.replace(timed, '$1a time').replace(connecting, '$$19\r\nmaster,disconnected\r\n');
}

describe('a Sentinel compared with redis-server', needs('redis-server'), () => {
  let sentinels: readonly TestSentinel[] = [];
  let connections: readonly RawReplies[] = [];

  beforeAll(async () => {
    const lines = [master, 'sentinel deny-scripts-reconfig no'];
    sentinels = await Promise.all([
      startSentinel('redis-server', lines),
      startSentinel('bundled', [...lines, 'compatibility redis-7.0']),
    ]);
  });
  afterAll(() => Promise.all(sentinels.map((sentinel) => sentinel.stop())));

  /** Expects the same replies, except for durations and the state of the link to the master. */
  async function same(...commands: Command[]): Promise<void> {
    const [redis, ours] = await Promise.all(connections.map((connection) => connection.send(commands)));
    const lines = (replies: string[] = []): string[] =>
      replies.map((reply, i) => `${String(commands[i])} -> ${steady(reply)}`);
    expect(lines(ours)).toEqual(lines(redis));
    expect(ours).toHaveLength(commands.length);
  }

  describe.each([2, 3])('with RESP%i', (resp) => {
    beforeEach(async () => {
      for (const connection of connections) connection.close();
      connections = await Promise.all(sentinels.map(({ port }) => RawReplies.open(port)));
      // Scripts of the test before.
      await until(async () => {
        const pending = connections.map((connection) => connection.send(['SENTINEL PENDING-SCRIPTS']));
        return (await Promise.all(pending)).every(([reply]) => reply === '*0\r\n');
      }, 'the end of all scripts');
      await Promise.all(connections.map((connection) => connection.send([`HELLO ${resp}`])));
      await same(
        'SENTINEL REMOVE other',
        'SENTINEL REMOVE mymaster',
        'SENTINEL MONITOR mymaster 127.0.0.1 1 2',
      );
    });

    it('describes masters', () =>
      same(
        'SENTINEL MASTERS',
        'SENTINEL MASTER mymaster',
        'SENTINEL REPLICAS mymaster',
        'SENTINEL SLAVES mymaster',
        'SENTINEL SENTINELS mymaster',
        'SENTINEL GET-MASTER-ADDR-BY-NAME mymaster',
        'SENTINEL GET-MASTER-ADDR-BY-NAME nosuch',
        'SENTINEL CKQUORUM mymaster',
        'SENTINEL INFO-CACHE mymaster nosuch',
        'SENTINEL PENDING-SCRIPTS',
        'ROLE',
      ));

    it('adds, resets and removes masters', () =>
      same(
        'SENTINEL MONITOR mymaster 127.0.0.1 1 2',
        'SENTINEL MONITOR other example.invalid 1 2',
        'SENTINEL MONITOR other 127.0.0.1 65536 2',
        'SENTINEL MONITOR other 127.0.0.1 x 2',
        'SENTINEL MONITOR other 127.0.0.1 1 x',
        'SENTINEL MONITOR other 127.0.0.1 1 0',
        'SENTINEL MONITOR other ::1 1 1',
        'SENTINEL CKQUORUM other',
        'SENTINEL MASTER other',
        'SENTINEL RESET *',
        'SENTINEL RESET nosuch',
        'SENTINEL REMOVE other',
        'SENTINEL REMOVE other',
        'SENTINEL FAILOVER mymaster',
        'SENTINEL FAILOVER other',
      ));

    it('changes the settings of a master', () =>
      same(
        'SENTINEL SET mymaster quorum 3 parallel-syncs 4 down-after-milliseconds 6000 failover-timeout 7',
        'SENTINEL SET mymaster master-reboot-down-after-period 0 auth-user u auth-pass p',
        'SENTINEL SET mymaster notification-script /bin/true client-reconfig-script /bin/true',
        'SENTINEL MASTER mymaster',
        'SENTINEL SET mymaster notification-script /nosuch',
        'SENTINEL SET mymaster client-reconfig-script /nosuch',
        ['SENTINEL', 'SET', 'mymaster', 'notification-script', '', 'client-reconfig-script', ''],
        'SENTINEL SET mymaster rename-command CONFIG x',
        'SENTINEL SET mymaster rename-command CONFIG CONFIG',
        'SENTINEL SET mymaster quorum 0',
        'SENTINEL SET mymaster quorum x',
        'SENTINEL SET mymaster quorum 2 nosuch 3',
        'SENTINEL SET mymaster quorum 2 parallel-syncs',
        'SENTINEL SET nosuch quorum 2',
        'SENTINEL MASTER mymaster',
      ));

    it('changes its own settings', () =>
      same(
        'SENTINEL CONFIG GET *',
        'SENTINEL CONFIG SET announce-ip 10.0.0.1',
        'SENTINEL CONFIG SET announce-port 7000',
        'SENTINEL CONFIG SET announce-port x',
        'SENTINEL CONFIG SET sentinel-user u',
        'SENTINEL CONFIG SET sentinel-pass p',
        'SENTINEL CONFIG SET resolve-hostnames maybe',
        'SENTINEL CONFIG SET nosuch x',
        'SENTINEL CONFIG GET ANNOUNCE-*',
        'SENTINEL CONFIG GET *',
        ['SENTINEL', 'CONFIG', 'SET', 'announce-ip', ''],
        'SENTINEL CONFIG SET announce-port 0',
        ['SENTINEL', 'CONFIG', 'SET', 'sentinel-user', ''],
        ['SENTINEL', 'CONFIG', 'SET', 'sentinel-pass', ''],
        'SENTINEL CONFIG GET',
        'SENTINEL CONFIG NOSUCH x',
        'SENTINEL DEBUG',
        'SENTINEL DEBUG info-period 9000 ASK-PERIOD 900',
        'SENTINEL DEBUG info-period 0',
        'SENTINEL DEBUG info-period',
        'SENTINEL DEBUG nosuch 1',
        'SENTINEL DEBUG',
        'SENTINEL DEBUG info-period 10000 ask-period 1000',
        'SENTINEL FLUSHCONFIG',
        'SENTINEL SIMULATE-FAILURE nosuch',
        'SENTINEL SIMULATE-FAILURE HELP',
      ));

    it('answers and votes for other Sentinels', async () => {
      const epoch = resp * 10;
      await same(
        `SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 2 ${epoch} one`,
        `SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 ${epoch} *`,
        `SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 ${epoch} one`,
        `SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 ${epoch} two`,
        `SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 ${epoch - 1} two`,
        `SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 ${epoch + 1} two`,
        'SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 x 1 two',
        'PUBLISH nosuch x',
        'PUBLISH __sentinel__:hello x',
        `PUBLISH __sentinel__:hello 127.0.0.1,3,${'a'.repeat(40)},1,mymaster,127.0.0.1,1,0`,
        'SENTINEL SENTINELS mymaster',
        'SENTINEL CKQUORUM mymaster',
      );
    });

    it('has only the commands of a Sentinel', () =>
      same(
        'COMMAND COUNT',
        'COMMAND INFO nosuch',
        'GET a',
        'CONFIG GET x',
        'MULTI',
        'QUIT',
        'SENTINEL',
        'SENTINEL NOSUCH',
        'SENTINEL MASTER',
        'SENTINEL MASTER nosuch',
        'SENTINEL SET mymaster quorum',
        'PING',
        'ACL WHOAMI',
        'SUBSCRIBE +sdown',
      ));
  });

  it('describes the same commands and subcommands', async () => {
    connections = await Promise.all(sentinels.map(({ port }) => RawReplies.open(port)));
    const replies = await Promise.all(
      connections.map((connection) => connection.send(['COMMAND', 'COMMAND DOCS'])),
    );
    const [redis, ours] = replies.map(([infos = '', docs = '']) => [commandInfos(infos), commandDocs(docs)]);
    expect(ours).toEqual(redis);
  });

  it('has the same sections and fields in INFO', async () => {
    for (const words of [
      '',
      ' all',
      ' default',
      ' everything',
      ' cpu',
      ' sentinel',
      ' cpu replication server',
    ]) {
      const texts = await Promise.all(
        sentinels.map(({ client }) => client.text('INFO', ...words.split(' ').slice(1))),
      );
      const [redis, ours] = texts.map((text) =>
        text
          .replace(/^((?!sentinel_|master0)[^:\r\n]+):.*\r$/gm, '$1\r')
          .replace(/^(?:gcc|atomicvar|used_cpu_\w+_main).*\r\n/gm, ''),
      );
      expect(ours).toBe(redis);
    }
  });
});
