import { describe, expect, it, onTestFinished } from 'vitest';
import type { ClientPool } from '../../src/client/pool.ts';
import { rendered } from '../../src/core/render.ts';
import type { TribEvent } from '../../src/events/events.ts';
import type { MoveContext } from '../../src/move/context.ts';
import type { NodeRef } from '../../src/plan/plan.ts';
import { bulk } from '../../src/protocol/resp/encode.ts';
import { copyFunctions } from '../../src/steps/copy-functions.ts';
import { failover } from '../../src/steps/failover/run.ts';
import { forget } from '../../src/steps/forget.ts';
import { reset } from '../../src/steps/reset.ts';
import { type ScriptedServer, scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';
import { idOf } from '../helpers/fakes/views.ts';
import { expectRejection } from '../helpers/programs/events-of.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

let pool: ClientPool;
let events: TribEvent[] = [];

const line = (number: number, flags: string, rest = '- 0 0 1 connected'): string =>
  `${idOf(number)} 127.0.0.1:${7000 + number}@${17_000 + number} ${flags} ${rest}`;
const leaving = idOf(3);

/** A node that replies with `lines` to CLUSTER NODES, and with `others` to other commands. */
async function node(
  number: number,
  lines: () => readonly string[],
  others: (words: readonly string[]) => string = () => '+OK\r\n',
): Promise<{ readonly ref: NodeRef; readonly server: ScriptedServer }> {
  const server = await scriptedServer((words) => {
    const [command = '', sub = ''] = words.map((word) => word.toUpperCase());
    if (command === 'CLUSTER' && sub === 'NODES') return bulk(lines().join('\n'));
    if (command === 'INFO' || (command === 'CLUSTER' && sub === 'INFO'))
      return bulk('redis_version:7.0.15\r\ncluster_state:ok\r\n# Keyspace\r\n');
    return others(words);
  }, idOf(number));
  onTestFinished(server.stop);
  return { ref: { id: idOf(number), address: server.address, busPort: 0 }, server };
}

function context(joinTimeoutMs = 2000): MoveContext {
  pool = testPool({ retryTimeoutMs: 0 });
  events = [];
  return stepContext(pool, { emit: (event) => events.push(event), joinTimeoutMs });
}

const requestsOf = (server: ScriptedServer, word: string): string[] =>
  server.requests.filter((request) => request.includes(word));
const notes = (): string[] =>
  events.flatMap((event) => (event.type === 'note' ? [rendered(event.message)] : []));

describe('forget', () => {
  it('waits while a node sees the leaving one with slots, then notifies all at once, including unplanned nodes', async () => {
    let looks = 0;
    let forgotten = false;
    const first = await node(
      1,
      () => {
        looks++;
        const slots = looks < 4 ? ' 0-5' : '';
        const other = `${idOf(2)} 127.0.0.1:${second.ref.address.port}@1 master - 0 0 1 connected`;
        const own = [line(1, 'myself,master'), other];
        return forgotten ? own : [...own, line(3, 'master') + slots];
      },
      (words) => {
        if (words[1] === 'FORGET') forgotten = true;
        return '+OK\r\n';
      },
    );
    // Not in the step: it joined later.
    const second = await node(2, () => [line(2, 'myself,master'), ...(forgotten ? [] : [line(3, 'master')])]);
    const step = { kind: 'forget', id: leaving, name: 'it', nodes: [first.ref] } as const;
    expect(await forget(step, context())).toBe('done');
    expect(requestsOf(first.server, 'FORGET')).toHaveLength(1);
    expect(first.server.requests.indexOf(`CLUSTER FORGET ${leaving}`)).toBeGreaterThanOrEqual(4);
    expect(requestsOf(second.server, 'NODES').length).toBeGreaterThan(0);
    expect(requestsOf(second.server, 'FORGET')).toHaveLength(1);
    expect(await forget(step, context())).toBe('already');
  });

  it('waits during a handshake with the leaving node, since the MEET would add it again', async () => {
    let looks = 0;
    const first = await node(1, () => [
      line(1, 'myself,master'),
      ...(requestsOf(first.server, 'FORGET').length > 0
        ? []
        : [`${leaving} 127.0.0.1:${it3.ref.address.port}@1 master - 0 0 1 connected`]),
    ]);
    const it3 = await node(3, () => [
      line(3, 'myself,master'),
      line(1, 'master'),
      ...(++looks < 4 ? [line(9, 'handshake')] : []),
    ]);
    const step = { kind: 'forget', id: leaving, name: 'it', nodes: [first.ref] } as const;
    expect(await forget(step, context())).toBe('done');
    expect(looks).toBe(4);
    expect(requestsOf(first.server, 'FORGET')).toHaveLength(1);
  });

  it('does not wait for handshakes with a dead node', async () => {
    const first = await node(1, () => [
      line(1, 'myself,master'),
      ...(requestsOf(first.server, 'FORGET').length > 0 ? [] : [line(3, 'master,fail')]),
      `${idOf(9)} 127.0.0.1:7003@17003 handshake - 0 0 0 disconnected`,
    ]);
    const step = { kind: 'forget', id: leaving, name: 'it', nodes: [first.ref] } as const;
    expect(await forget(step, context(500))).toBe('done');
  });

  it('gives up without a change if the node keeps its slots', async () => {
    const first = await node(1, () => [line(1, 'myself,master'), `${line(3, 'master')} 0-5`]);
    const step = { kind: 'forget', id: leaving, name: 'h:1', nodes: [first.ref] } as const;
    await expectRejection(forget(step, context(100)), 'timeout', 'still lists slots for it');
    expect(requestsOf(first.server, 'FORGET')).toEqual([]);
  });

  it('reports unreachable nodes', async () => {
    const first = await node(1, () => [line(1, 'myself,master')]);
    const away: NodeRef = { id: idOf(2), address: { host: '127.0.0.1', port: 1 }, busPort: 0 };
    const step = { kind: 'forget', id: leaving, name: 'h:1', nodes: [first.ref, away] } as const;
    expect(await forget(step, context())).toBe('already');
    expect(notes()).toEqual([expect.stringContaining('127.0.0.1:1 is unreachable. When it returns')]);
  });
});

describe('reset', () => {
  const resetOf = (ref: NodeRef) => reset({ kind: 'reset', node: { ...ref, id: leaving } }, context());

  it('runs once, and not on another node that uses the address', async () => {
    const it3 = await node(3, () => [line(3, 'myself,master'), line(1, 'master')]);
    expect(await resetOf(it3.ref)).toBe('done');
    expect(requestsOf(it3.server, 'RESET')).toEqual(['CLUSTER RESET SOFT']);
    expect(requestsOf(it3.server, 'KILL')).toEqual(['CLIENT KILL TYPE normal', 'CLIENT KILL TYPE pubsub']);
    pool.close();
    const alone = await node(3, () => [line(3, 'myself,master')]);
    expect([await resetOf(alone.ref), requestsOf(alone.server, 'RESET')]).toEqual(['already', []]);
    pool.close();
    const other = await node(5, () => [line(5, 'myself,master'), line(1, 'master')]);
    expect([await resetOf(other.ref), requestsOf(other.server, 'RESET')]).toEqual(['already', []]);
  });

  it('reports a node that does not answer', async () => {
    expect(await resetOf({ id: leaving, address: { host: '127.0.0.1', port: 1 }, busPort: 0 })).toBe(
      'already',
    );
    expect(notes()).toEqual([expect.stringContaining('was not reset')]);
  });
});

describe('copyFunctions', () => {
  const replying = (number: number, reply: string) =>
    node(
      number,
      () => [],
      () => reply,
    );

  it('does nothing if the servers do not support functions', async () => {
    const old = await replying(1, "-ERR unknown command 'FUNCTION', with args beginning with: 'LIST'\r\n");
    const fresh = await node(2, () => []);
    const step = { kind: 'copy-functions', source: old.ref, target: fresh.ref } as const;
    expect([await copyFunctions(step, context()), fresh.server.requests]).toEqual(['already', []]);
  });

  it('does not overwrite other functions', async () => {
    const list = (name: string): string =>
      `*1\r\n*4\r\n${['library_name', name, 'library_code', 'x'].map(bulk).join('')}`;
    const source = await replying(1, list('one'));
    const same = await replying(2, list('one'));
    const other = await replying(3, list('two'));
    const copyTo = (target: NodeRef) =>
      copyFunctions({ kind: 'copy-functions', source: source.ref, target }, context());
    expect(await copyTo(same.ref)).toBe('already');
    pool.close();
    await expect(copyTo(other.ref)).rejects.toMatchObject({ code: 'unsafe' });
    expect(requestsOf(other.server, 'RESTORE')).toEqual([]);
  });
});

describe('failover', () => {
  const master: NodeRef = { id: idOf(1), address: { host: '127.0.0.1', port: 1 }, busPort: 0 };
  const follower = (): string[] => [line(2, 'myself,slave', `${idOf(1)} 0 0 1 connected`)];
  const step = (replica: NodeRef) => ({ kind: 'failover', replica, master, way: 'manual' }) as const;

  it('explains that a master which cannot be reached cannot hand over', async () => {
    const replica = await node(
      2,
      follower,
      () => '-ERR Master is down or failed, please use CLUSTER FAILOVER FORCE\r\n',
    );
    await expectRejection(failover(step(replica.ref), context()), 'unsafe', /is not connected/);
  });

  it('succeeds if an earlier failover has just completed', async () => {
    let asked = false;
    const replica = await node(
      2,
      () => (asked ? [`${line(2, 'myself,master')} 0-5`] : follower()),
      () => {
        asked = true;
        return '-ERR You should send CLUSTER FAILOVER to a replica\r\n';
      },
    );
    expect(await failover(step(replica.ref), context())).toBe('done');
    expect(await failover(step(replica.ref), context())).toBe('already');
  });
});
