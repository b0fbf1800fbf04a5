import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { freePort, until } from '../../helpers/servers/servers.ts';

describe('the process of a Sentinel', () => {
  let dir: string;
  let port: number;
  let child: ChildProcess | undefined;
  let client: RawConnection | undefined;

  beforeEach(async () => {
    dir = tempDir();
    port = await freePort();
    const lines = [`port ${port}`, `dir ${dir}`, 'sentinel monitor mymaster 127.0.0.1 1 2'];
    writeFileSync(join(dir, 'sentinel.conf'), lines.join('\n'));
    symlinkSync(resolve(import.meta.dirname, '../../../bin/trib-node.js'), join(dir, 'redis-sentinel'));
  });
  afterEach(() => end('SIGKILL'));

  /** Starts it under the name redis-sentinel, which replaces the option --sentinel. */
  async function start(): Promise<RawConnection> {
    child = spawn(join(dir, 'redis-sentinel'), [join(dir, 'sentinel.conf')], { stdio: 'ignore' });
    await until(async () => {
      client = await RawConnection.open(port).catch(() => undefined);
      return client !== undefined && !((await client.call('PING')) instanceof Error);
    }, 'the Sentinel to reply');
    return client as RawConnection;
  }

  /** Returns the exit code; null after SIGKILL. */
  async function end(signal: NodeJS.Signals): Promise<number | null> {
    client?.close();
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return null;
    const ended = once(child, 'exit');
    child.kill(signal);
    const [code] = await ended;
    return code as number | null;
  }

  it('keeps its ID, and votes once in an epoch although it is killed', async () => {
    const ask = (from: RawConnection, epoch: number, candidate: string): Promise<string> =>
      from.text('SENTINEL', 'IS-MASTER-DOWN-BY-ADDR', '127.0.0.1', 1, epoch, candidate);
    const first = await start();
    const id = await first.text('SENTINEL', 'MYID');
    expect(await ask(first, 5, 'one')).toBe('0,one,5');
    await end('SIGKILL');
    const second = await start();
    expect(await second.text('SENTINEL', 'MYID')).toBe(id);
    expect(await ask(second, 5, 'two')).toBe('0,*,5');
    expect(await ask(second, 6, 'two')).toBe('0,two,6');
  });

  it('ends with exit code 0 after SIGTERM', async () => {
    await start();
    expect(await end('SIGTERM')).toBe(0);
  });
});
