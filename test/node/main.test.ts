import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { TextSocket } from '../helpers/clients/text-socket.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { listen } from '../helpers/fakes/listen.ts';
import { itOnPosix } from '../helpers/programs/posix.ts';
import { type NodeProcess, nodeReady, runNode } from '../helpers/servers/node-process.ts';
import { until, untilShown } from '../helpers/servers/servers.ts';

describe('bin/trib-node.js', () => {
  let dir: string;
  const children: ChildProcess[] = [];
  beforeAll(() => {
    dir = tempDir();
  });
  afterEach(() => {
    for (const child of children.splice(0)) child.kill('SIGKILL');
  });

  const run = (argv: readonly string[], stdin = ''): NodeProcess => {
    const running = runNode(argv, stdin);
    children.push(running.child);
    return running;
  };
  const socketOf = (name: string): string[] => ['--port', '0', '--unixsocket', join(dir, name), '--dir', dir];

  it('--version and --help print and exit', async () => {
    const version = run(['--version']);
    expect(await version.ended).toBe(0);
    expect(version.stdout).toContain('v=7.2.4');
    const help = run(['--help']);
    expect(await help.ended).toBe(1);
    expect(help.stderr).toMatch(/^Usage: trib-node/);
  });

  itOnPosix('logs in the format of Redis and shuts down on SIGTERM', async () => {
    const pidfile = join(dir, 'node.pid');
    const node = run([...socketOf('a'), '--pidfile', pidfile, '--io-threads', '4', '--appendonly', 'yes']);
    await nodeReady(node);
    const { pid } = node.child;
    expect(readFileSync(pidfile, 'utf8')).toBe(`${pid}\n`);
    node.child.kill('SIGTERM');
    expect(await node.ended).toBe(0);
    const lines = node.stdout.trimEnd().split('\n');
    for (const line of lines)
      expect(line).toMatch(
        new RegExp(`^${pid}:M \\d\\d [A-Z][a-z]{2} \\d{4} \\d\\d:\\d\\d:\\d\\d\\.\\d{3} [.*#-] `),
      );
    expect(node.stdout).toMatch(new RegExp(` PID: ${pid}\\n.* # Server initialized\\n`));
    expect(node.stdout).toContain(
      "The directive 'io-threads' is accepted for compatibility but has no effect",
    );
    expect(node.stdout).toContain('Saving the final RDB snapshot before exiting.');
    expect(existsSync(join(dir, 'dump.rdb'))).toBe(true);
    expect(node.stdout).toMatch(/Received SIGTERM scheduling shutdown\.\.\.\n.*User requested shutdown/);
    expect(node.stdout.trimEnd()).toMatch(/# Redis is now ready to exit, bye bye\.\.\.$/);
    expect(node.stderr).toBe('');
    expect(existsSync(pidfile)).toBe(false);
    expect(existsSync(join(dir, 'a'))).toBe(false);
  });

  itOnPosix('shuts down on SIGINT and SHUTDOWN', async () => {
    const first = run(socketOf('b'));
    await nodeReady(first);
    first.child.kill('SIGINT');
    expect(await first.ended).toBe(0);
    const second = run([...socketOf('c'), '--dbfilename', 'folder']);
    await nodeReady(second);
    // The save fails: a file cannot replace a folder.
    mkdirSync(join(dir, 'folder'));
    const client = await TextSocket.open(join(dir, 'c'));
    await client.expect('SHUTDOWN SAVE\r\n', '-ERR Errors trying to SHUTDOWN. Check logs.\r\n');
    await client.expect('PING\r\n', '+PONG\r\n');
    client.send('SHUTDOWN NOSAVE\r\n');
    expect(await second.ended).toBe(0);
    await client.untilClosed();
    expect(client.received).toBe('');
  });

  itOnPosix('saves on SIGINT, unless a second SIGINT follows', async () => {
    const own = join(dir, 'saving');
    mkdirSync(own);
    const directives = ['--dir', own, '--rdb-key-save-delay', '500000', '--enable-debug-command', 'yes'];
    const node = run([...socketOf('s'), ...directives]);
    await nodeReady(node);
    const client = await TextSocket.open(join(dir, 's'));
    await client.expect('DEBUG POPULATE 20\r\n', '+OK\r\n');
    client.close();
    node.child.kill('SIGINT');
    await until(() => existsSync(join(own, `temp-${node.child.pid}.rdb`)), 'the last save');
    node.child.kill('SIGINT');
    expect(await node.ended).toBe(1);
    expect(node.stdout).toContain('You insist... exiting now.');
    expect(readdirSync(own).filter((name) => name.endsWith('.rdb'))).toEqual([]);
  });

  itOnPosix('reads redis.conf, standard input and options, and writes a log file', async () => {
    const path = join(dir, 'redis.conf');
    writeFileSync(path, `dir ${dir}\nport 0\nlogfile node.log\ntimeout 1\ntcp-keepalive 1\nhz 20\n`);
    const socket = join(dir, 'd');
    const node = run([path, '--hz', '30', '-'], `unixsocket ${socket}\ntimeout 200\nhz 25\n`);
    await until(() => existsSync(join(dir, 'node.log')), 'the log');
    await untilShown(() => readFileSync(join(dir, 'node.log'), 'utf8'), `connections at ${socket}`);
    const client = await TextSocket.open(socket);
    await client.expect('CONFIG GET timeout\r\n', '*2\r\n$7\r\ntimeout\r\n$3\r\n200\r\n');
    await client.expect('CONFIG GET hz\r\n', '*2\r\n$2\r\nhz\r\n$2\r\n30\r\n');
    client.close();
    node.child.kill('SIGTERM');
    expect(await node.ended).toBe(0);
    expect(node.stdout).toBe('');
  });

  it('reports invalid directives, unreadable files and impossible renames', async () => {
    const wrong = run(['--maxmemory', '5x']);
    expect(await wrong.ended).toBe(1);
    expect(wrong.stderr).toBe(
      '\n*** FATAL CONFIG FILE ERROR (Redis 7.2.4) ***\nReading the configuration file, at line 2\n' +
        '>>> \'maxmemory "5x"\'\nargument must be a memory value\n',
    );
    const missing = run([join(dir, 'missing.conf')]);
    expect(await missing.ended).toBe(1);
    expect(missing.stderr).toContain("Fatal error, can't open config file");
    const rename = run(['--rename-command', 'GET', 'SET']);
    expect(await rename.ended).toBe(1);
    expect(rename.stderr).toContain('Target command name already exists');
    const unlogged = run(['--dir', dir, '--logfile', 'no-such-folder/x.log']);
    expect(await unlogged.ended).toBe(1);
    expect(unlogged.stderr).toBe(
      "\n*** FATAL CONFIG FILE ERROR (Redis 7.2.4) ***\nCan't open the log file: No such file or directory\n",
    );
    const nowhere = run(['--port', '0']);
    expect(await nowhere.ended).toBe(1);
    expect(nowhere.stdout).toContain('Configured to not listen anywhere, exiting.');
  });

  it('reports a port that is in use', async () => {
    await using server = await listen();
    const { port } = server;
    const node = run(['--port', String(port), '--bind', '127.0.0.1']);
    expect(await node.ended).toBe(1);
    expect(node.stdout).toContain(
      `Warning: Could not create server TCP listening socket 127.0.0.1:${port}: bind: Address already in use`,
    );
    expect(node.stdout).toContain(`Failed listening on port ${port} (TCP), aborting.`);
    expect(node.stderr).toBe('');
  });

  itOnPosix('rename-command renames and disables commands', async () => {
    const node = run([
      ...socketOf('e'),
      '--rename-command',
      'FLUSHALL',
      '',
      '--rename-command',
      'get',
      'fetch',
    ]);
    await nodeReady(node);
    using client = await TextSocket.open(join(dir, 'e'));
    await client.expect('FLUSHALL\r\n', "-ERR unknown command 'FLUSHALL', with args beginning with: \r\n");
    await client.expect('GET a\r\n', "-ERR unknown command 'GET', with args beginning with: 'a' \r\n");
    await client.expect('FETCH a\r\n', '$-1\r\n');
  });
});
