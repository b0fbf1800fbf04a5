/** A target or a link stalls during a move, and no master fails. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Server } from '../servers/server.ts';
import type { SimSocket } from '../world/socket.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

const world = (): World => currentWorld() as World;
const nowMs = (): number => world().scheduler.timeMs;
const keysIn = async (node: Server, most: number) =>
  (await node.call('CLUSTER', 'GETKEYSINSLOT', 0, most)) as string[];

/** Nothing that these sockets send arrives, also on new connections, until the result is called. */
function drop(isAffected: (socket: SimSocket) => boolean): () => void {
  const { network } = world();
  const { sockets } = network;
  for (const socket of sockets) if (isAffected(socket)) socket.holdUntil(Number.POSITIVE_INFINITY);
  const connect = network.connect.bind(network);
  const spy = vi.spyOn(network, 'connect').mockImplementation((...args) => {
    const socket = connect(...args);
    return socket.prependOnceListener(
      'connect',
      () => isAffected(socket) && socket.holdUntil(Number.POSITIVE_INFINITY),
    );
  });
  onTestFinished(() => spy.mockRestore());
  return () => spy.mockRestore();
}

it.each([[[]], [['--max-load=100']]])(
  'Beside clients, MIGRATE outlasts a stall within the node timeout, with %j',
  async (flags) => {
    const { cluster, source, target, move } = await start({ range: '0' });
    const reading = world().scheduler.every(20, () => void source.call('GET', keyOf(1, 1)));
    await world().sleep(1000);
    const { code, text } = await move(flags, 2, async () => {
      target.pause();
      await world().sleep(0.8 * cluster.nodeTimeoutMs);
      target.resume();
    }).finally(() => reading.cancel());
    expect([code, source.role, text]).toEqual([0, 'master', expect.not.stringContaining('IOERR')]);
  },
);

it('A source that only trib cannot reach is named, and the move ends', async () => {
  const { source, move } = await start();
  const beginMs = nowMs();
  const { code, text } = await move([], 2, async ({ owner }) =>
    drop(
      (socket) =>
        (socket.owner === owner && socket.remotePort === source.port) ||
        (socket.peer?.owner === owner && socket.localPort === source.port),
    ),
  );
  expect([code, text]).toEqual([6, expect.stringMatching(/for its reply to MIGRATE.*trib resume/s)]);
  // Most of that is --join-timeout, for an election.
  expect(nowMs() - beginMs).toBeLessThan(180_000);
});

describe('After a MIGRATE whose reply has not reached the source', () => {
  /** Both masters have the second batch when trib dies. Clients delete one of its keys, and change five. */
  async function broken() {
    const scene = await start({ range: '0' });
    const { source, target, move } = scene;
    await move([], 2, async (trib) => {
      for (const socket of world().network.sockets)
        if (socket.localPort === target.port && socket.peer?.owner !== trib.owner)
          socket.holdUntil(nowMs() + 3000);
      await world().sleep(400);
      trib.kill('SIGKILL');
    });
    const [deleted = '', ...changed] = await keysIn(source, 6);
    await source.send([['DEL', deleted], ...changed.map((key) => ['SET', key, 'new'])]);
    return {
      ...scene,
      warning: `1 key on both masters. If a client has deleted such a key, it can be back:\n    - ${deleted}\n`,
    };
  }

  it('a run that stops names the slot, and a new move the deleted key', async () => {
    const { run, move, warning } = await broken();
    expect(await run('resume', '--yes')).toEqual({
      code: 5,
      text: expect.stringMatching(/slot 0 broke off.*can be back/),
    });
    expect(await move(['--replace'])).toEqual({ code: 0, text: expect.stringContaining(warning) });
  });

  it('no key is named that has moved behind keys with two values', async () => {
    const { run, warning } = await broken();
    await run('fix', '--yes', '--pipeline=2');
    expect((await run('fix', '--yes', '--replace')).text).toContain(warning);
  });
});

it('A key that a client creates as soon as its slot is open is not taken for a hidden one', async () => {
  const { source, target, run, move } = await start({ range: '0' });
  await move([], 1, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(100);
  await target.call('FLUSHALL');
  await source.call('CLUSTER', 'SETSLOT', 0, 'STABLE');
  let writing: Promise<unknown> | undefined;
  const unwatch = world().network.watch((_, packet) => {
    if (packet.includes('\nMIGRATING\r'))
      writing ??= target.send([['ASKING'], ['SET', keyOf(0, 100), 'new']]);
  });
  const { text } = await run('resume', '--yes').finally(unwatch);
  expect([String(await writing), text]).toEqual(['OK,OK', expect.not.stringContaining('has served')]);
});
