/**
 * Starts single servers outside a cluster: a process of any engine, or a bundled node in this process. Compares the
 * contents of two servers.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { type RunningNode, startNode } from '../../../src/node/node.ts';
import { RawConnection } from '../clients/raw-connection.ts';
import { allowDebug, programOf, type TestEngine } from './engines.ts';
import { killChild } from './node-process.ts';
import { freePort, until } from './servers.ts';

export interface Standalone extends AsyncDisposable {
  readonly engine: TestEngine;
  readonly port: number;
  /** A connection that is opened at the start. */
  readonly client: RawConnection;
  /** The bundled node, if this is one. */
  readonly node: RunningNode | undefined;
  /** Log lines of a bundled node. */
  readonly log: readonly string[];
  /** Returns a field of INFO. */
  info(name: string): Promise<string>;
  untilInfo(name: string, value: string): Promise<void>;
  stop(): Promise<void>;
}

/** Returns a field of INFO or CLUSTER INFO, or "" if it is missing. */
export function fieldOf(info: string, name: string): string {
  return new RegExp(`^${name}:(.*)\r$`, 'm').exec(info)?.[1] ?? '';
}

/** `directives` are command-line arguments: "--name", "value", ... */
export async function startStandalone(
  engine: TestEngine,
  directives: readonly string[] = [],
  wantedPort?: number,
): Promise<Standalone> {
  const dir = mkdtempSync(join(tmpdir(), 'trib-standalone-'));
  const argv = ['--dir', dir, '--save', '', ...allowDebug(engine), ...directives];
  const log: string[] = [];
  let node: RunningNode | undefined;
  let redis: ChildProcess | undefined;
  let client: RawConnection | undefined;
  const stop = async (): Promise<void> => {
    client?.close();
    await node?.close();
    await killChild(redis);
    rmSync(dir, { recursive: true, force: true });
  };
  try {
    const port = wantedPort ?? (await freePort());
    if (engine === 'bundled') {
      node = await startNode({
        argv: [...argv, '--port', String(port)],
        log: (line) => log.push(line.trimEnd()),
      });
    } else {
      redis = spawn(programOf(engine), ['--port', String(port), '--bind', '127.0.0.1', ...argv], {
        stdio: 'ignore',
      });
      await until(async () => {
        client = await RawConnection.open(port).catch(() => undefined);
        return client !== undefined;
      }, 'redis-server to reply');
    }
    const opened = client ?? (await RawConnection.open(port));
    client = opened;
    const info = async (name: string): Promise<string> =>
      fieldOf(await opened.text('INFO', 'everything'), name);
    return {
      engine,
      port,
      client: opened,
      node,
      log,
      stop,
      [Symbol.asyncDispose]: stop,
      info,
      untilInfo: (name, value) =>
        until(async () => (await info(name)) === value, `${name}:${value} on ${port}`),
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Like `startStandalone`, for a server that stops after the test. */
export async function startForTest(engine: TestEngine, ...directives: string[]): Promise<Standalone> {
  const server = await startStandalone(engine, directives);
  onTestFinished(server.stop);
  return server;
}

/** Like `startForTest`, for a server that begins a full synchronization at once. */
export function startUndelayed(engine: TestEngine, ...directives: string[]): Promise<Standalone> {
  return startForTest(engine, '--repl-diskless-sync-delay', '0', ...directives);
}

/** Like `startForTest`, and waits until the server has loaded its files. */
export async function startLoaded(engine: TestEngine, ...directives: string[]): Promise<Standalone> {
  const server = await startForTest(engine, ...directives);
  await server.untilInfo('loading', '0');
  return server;
}

/** Makes one server the replica of another, and waits until its link is up. */
export async function replicate(replica: Standalone, master: { readonly port: number }): Promise<void> {
  await replica.client.text('REPLICAOF', '127.0.0.1', master.port);
  await replica.untilInfo('master_link_status', 'up');
}

/** Runs BGREWRITEAOF to its end, and returns its status. */
export async function rewriteAof(server: Standalone): Promise<string> {
  await server.client.text('BGREWRITEAOF');
  await server.untilInfo('aof_rewrite_in_progress', '0');
  return server.info('aof_last_bgrewrite_status');
}

export async function shutDown(server: Standalone): Promise<void> {
  // SHUTDOWN closes the connection instead of replying.
  await server.client.call('SHUTDOWN', 'NOSAVE').catch(() => undefined);
  await server.stop();
}

/** Returns all keys of a database (hex) with their values and absolute expiries. */
export async function contentsOf(client: RawConnection, db = 0): Promise<Map<string, string>> {
  await client.text('SELECT', db);
  const keys: Buffer[] = [];
  let cursor = '0';
  do {
    const reply = (await client.call('SCAN', cursor, 'COUNT', 1000)) as [Buffer, Buffer[]];
    cursor = String(reply[0]);
    keys.push(...reply[1]);
  } while (cursor !== '0');
  const contents = new Map<string, string>();
  for (let at = 0; at < keys.length; at += 1000) {
    const part = keys.slice(at, at + 1000);
    const replies = await client.pipeline(
      part.flatMap((key) => [
        ['GET', key],
        ['PEXPIRETIME', key],
      ]),
    );
    for (const [index, key] of part.entries()) {
      const value = replies[2 * index];
      // The key may have expired since SCAN returned it.
      if (Buffer.isBuffer(value))
        contents.set(key.toString('hex'), `${value.toString('hex')} ${String(replies[2 * index + 1])}`);
    }
  }
  await client.text('SELECT', 0);
  return contents;
}

/** Describes the differences between two results of contentsOf. Ignores keys that are about to expire. */
export function differences(
  expected: ReadonlyMap<string, string>,
  found: ReadonlyMap<string, string>,
): string[] {
  const soonMs = Date.now() + 2000;
  const expiresSoon = (text = ''): boolean => {
    const atMs = Number(text.split(' ')[1] ?? -1);
    return atMs > 0 && atMs < soonMs;
  };
  const short = (text = 'absent'): string =>
    text.length > 80 ? `${text.slice(0, 40)}...${text.slice(-40)}` : text;
  return [...new Set([...expected.keys(), ...found.keys()])]
    .filter((key) => expected.get(key) !== found.get(key))
    .filter((key) => !expiresSoon(expected.get(key)) && !expiresSoon(found.get(key)))
    .map((key) => `${key}: ${short(expected.get(key))} / ${short(found.get(key))}`);
}
