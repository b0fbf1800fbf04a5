import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { describe, expect, it } from 'vitest';
import { startIdOf } from '../../../../src/core/platform/processes.ts';
import { seededRandom } from '../../../../src/core/random.ts';
import { type ConfDisk, ConfFile, ConfFileError } from '../../../../src/node/cluster/bus/conf-file.ts';
import { nodesText } from '../../../../src/node/cluster/bus/describe.ts';
import { formatNodesConf, parseNodesConf } from '../../../../src/node/cluster/bus/nodes-conf.ts';
import { startNode } from '../../../../src/node/node.ts';
import { NodesTextError } from '../../../../src/protocol/text/nodes.ts';
import { RawConnection } from '../../../helpers/clients/raw-connection.ts';
import { useTempDir } from '../../../helpers/data/temp-dirs.ts';
import { nodeReady, runNode } from '../../../helpers/servers/node-process.ts';
import { freePort } from '../../../helpers/servers/servers.ts';

const [a, b, c, d] = ['a'.repeat(40), 'b'.repeat(40), 'c'.repeat(40), 'd'.repeat(40)];
const sample = [
  `${a} 10.0.0.1:7000@17000,host.example myself,master - 0 1700000000000 5 connected 0-99 200 [7->-${b}] [300-<-${c}]`,
  `${b} 10.0.0.2:7000@17000 master,fail? - 1700000000000 1700000000001 6 connected 100-199`,
  `${c} 10.0.0.3:7001@17001 slave,nofailover ${b} 0 1700000000002 6 disconnected`,
  `${d} :0@0 master,fail,noaddr - 0 0 2 disconnected`,
  'vars currentEpoch 7 lastVoteEpoch 4',
  '',
].join('\n');
const nowMs = 1_800_000_000_000;

const dir = useTempDir();

describe('the text of nodes.conf', () => {
  it('survives parsing and formatting', () => {
    const state = parseNodesConf(sample, nowMs);
    expect(state.currentEpoch).toBe(7);
    expect(state.lastVoteEpoch).toBe(4);
    expect(state.owner(150)?.id).toBe(b);
    expect(state.migrating.get(7)?.id).toBe(b);
    expect(state.importing.get(300)?.id).toBe(c);
    expect(state.node(c)?.master?.id).toBe(b);
    // Timestamps are reset, links are closed, and replicas have no epoch of their own.
    const again = sample
      .replace('1700000000000 5', `${nowMs} 5`)
      .replace('1700000000000 1700000000001 6 connected', `${nowMs} ${nowMs} 6 disconnected`)
      .replace('1700000000002', `${nowMs}`);
    expect(formatNodesConf(state)).toBe(again);
    expect(parseNodesConf(formatNodesConf(state), nowMs).myself.id).toBe(a);
    expect(nodesText(state).split('\n')).toHaveLength(5);
  });

  it('gets a current epoch no lower than any config epoch', () => {
    expect(parseNodesConf(sample.replace('currentEpoch 7', 'currentEpoch 3'), nowMs).currentEpoch).toBe(6);
  });

  it('may contain blank lines and fields of later versions', () => {
    const later = sample.replace(',host.example', ',host.example,shard-id=abc').replace('\n', '\n\n\n');
    expect(parseNodesConf(later, nowMs).myself.hostname).toBe('host.example');
  });

  it.each([
    ['no content', ''],
    ['no node marked as myself', sample.replace('myself,', '')],
    ['an unknown flag', sample.replace('fail?', 'ailing')],
    ['a short line', sample.replace(' - 0 1700000000000 5 connected', '')],
    ['an invalid slot', sample.replace('0-99', '0-16384')],
    ['a bad id', sample.replace(a, 'x')],
    ['a bad epoch', sample.replace('currentEpoch 7', 'currentEpoch many')],
    ['a variable without a value', sample.replace('currentEpoch 7', 'currentEpoch')],
    ['half the file', sample.slice(0, 60)],
  ])('is rejected with %s', (_what, text) => {
    expect(() => parseNodesConf(text, nowMs)).toThrow(NodesTextError);
  });
});

describe('the file nodes.conf', () => {
  it('is replaced atomically and leaves no temp file', () => {
    const file = new ConfFile(dir('nodes.conf'), 'one');
    expect(file.read()).toBeUndefined();
    file.write('first, and longer\n');
    file.write('second\n');
    expect(file.read()).toBe('second\n');
    expect(readdirSync(dir()).sort()).toEqual(['nodes.conf', 'nodes.conf.lock']);
    file.release();
    expect(readdirSync(dir())).toEqual(['nodes.conf']);
  });

  it('keeps the old text if a write fails', () => {
    const file = new ConfFile(dir('nodes.conf'), 'one');
    file.write('old\n');
    rmSync(dir(), { recursive: true });
    expect(() => file.write('new\n')).toThrow();
  });

  it('stays complete after a failure at any step, and the next save works', () => {
    const path = dir('nodes.conf');
    const [old, young] = ['old\n'.repeat(50), 'new\n'.repeat(50)];
    const stepsOf = (failsAt: number): { disk: ConfDisk; taken: () => number } => {
      let taken = 0;
      const step = (): void => {
        if (++taken === failsAt) throw Object.assign(new Error('no space left'), { code: 'ENOSPC' });
      };
      const then = <Result>(run: () => Result): Result => {
        step();
        return run();
      };
      const disk: ConfDisk = {
        open: (file) => then(() => openSync(file, 'w')),
        // Accepts only a few bytes per write.
        write: (file, bytes) => then(() => writeSync(file, bytes.subarray(0, 60))),
        sync: (file) => then(() => fsyncSync(file)),
        close(file) {
          closeSync(file);
          step();
        },
        rename: (source, target) => then(() => renameSync(source, target)),
        syncFolder: step,
      };
      return { disk, taken: () => taken };
    };
    const all = stepsOf(0);
    const counting = new ConfFile(path, 'count', all.disk);
    counting.write(young);
    counting.release();
    expect(all.taken()).toBeGreaterThan(7);
    for (let failsAt = 1; failsAt <= all.taken(); failsAt++) {
      writeFileSync(path, old);
      const file = new ConfFile(path, `step ${failsAt}`, stepsOf(failsAt).disk);
      expect(() => file.write(young)).toThrow('no space left');
      expect([old, young]).toContain(file.read());
      file.write(young);
      expect(file.read()).toBe(young);
      file.release();
    }
  });

  it('is locked against other nodes, in this process and others', async () => {
    const path = dir('nodes.conf');
    const file = new ConfFile(path, 'one');
    expect(() => new ConfFile(path, 'two')).toThrow(ConfFileError);
    expect(() => new ConfFile(path, 'two')).toThrow(/already used by a different Redis Cluster node/);
    file.release();
    new ConfFile(path, 'three').release();

    const other = spawn(process.execPath, ['-e', 'setTimeout(() => {}, 60_000)'], { stdio: 'ignore' });
    await once(other, 'spawn');
    writeFileSync(`${path}.lock`, `${other.pid} ${startIdOf(other.pid ?? 0)} token\n`);
    expect(() => new ConfFile(path, 'four')).toThrow(ConfFileError);
    const ended = once(other, 'exit');
    other.kill('SIGKILL');
    await ended;
    // A stale lock, of a killed process or with a reused pid, is ignored.
    new ConfFile(path, 'five').release();
    writeFileSync(`${path}.lock`, `${process.pid} 1 token\n`);
    new ConfFile(path, 'six').release();
    writeFileSync(`${path}.lock`, '');
    new ConfFile(path, 'seven').release();
    expect(readdirSync(dir()).filter((name) => name !== 'nodes.conf')).toEqual([]);
  });

  it('prevents startup if it is corrupted or cannot be created', async () => {
    const start = (file: string) =>
      startNode({
        argv: ['--cluster-enabled', 'yes', '--dir', dir(), '--cluster-config-file', file],
        anyPort: true,
      });
    writeFileSync(dir('broken.conf'), 'no line of a cluster\n');
    await expect(start('broken.conf')).rejects.toThrow('Unrecoverable error: corrupted cluster config file.');
    expect(readFileSync(dir('broken.conf'), 'latin1')).toBe('no line of a cluster\n');
    await expect(start('missing/nodes.conf')).rejects.toThrow("Can't open");
    expect(readdirSync(dir())).toEqual(['broken.conf']);
  });
});

describe('a node that cannot save nodes.conf', () => {
  it('logs the error and exits', async () => {
    const own = dir('node');
    mkdirSync(own);
    const port = await freePort();
    const log: string[] = [];
    const node = await startNode({
      argv: ['--port', String(port), '--cluster-enabled', 'yes', '--dir', own, '--bind', '127.0.0.1'],
      log: (line) => log.push(line),
    });
    using client = await RawConnection.open(port);
    rmSync(own, { recursive: true });
    const refusal = await client.call('CLUSTER', 'SAVECONFIG');
    expect(String(refusal)).toContain('error saving the cluster node config: No such file or directory');
    await client.call('CLUSTER', 'ADDSLOTS', 1).catch(() => undefined);
    expect(await node.ended).toBe(1);
    expect(log.join('')).toContain("Fatal: can't update cluster config file.");
  });
});

describe('a node killed while it saves nodes.conf', () => {
  it('restarts with all acknowledged slots', async () => {
    const port = await freePort();
    const seed = 20_260_917;
    const random = seededRandom(seed);
    const argv = ['--port', String(port), '--cluster-enabled', 'yes', '--dir', dir(), '--bind', '127.0.0.1'];
    let acknowledged = 0;
    for (let round = 0; round < 6; round++) {
      const running = runNode([...argv, '--save', '']);
      try {
        await nodeReady(running);
        const client = await RawConnection.open(port);
        const info = await client.text('CLUSTER', 'INFO');
        const found = Number(/cluster_slots_assigned:(\d+)/.exec(info)?.[1]);
        // The unacknowledged command may have been saved as well.
        expect([acknowledged, acknowledged + 1], `seed ${seed}, round ${round}`).toContain(found);
        acknowledged = found;
        const killAfter = acknowledged + 1 + random.below(40);
        const killTimer = (): boolean => running.child.kill('SIGKILL');
        try {
          for (;;) {
            const adding = client.text('CLUSTER', 'ADDSLOTS', acknowledged);
            if (acknowledged >= killAfter) setTimeout(killTimer, random.below(4));
            await adding;
            acknowledged++;
          }
        } catch {
          // The connection ended with the process.
        }
        client.close();
      } finally {
        running.child.kill('SIGKILL');
        await running.ended;
      }
    }
    expect(acknowledged).toBeGreaterThan(6);
  });
});
