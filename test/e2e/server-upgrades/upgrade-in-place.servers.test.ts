/**
 * Upgrades servers without persistence by `trib restart`, under traffic. TRIB_RESTART_SEEDS=1,2,3 adds runs without
 * interruption, and runs in which trib is killed at random times.
 */
import { setTimeout } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../../src/core/ports.ts';
import { seededRandom, systemRandom } from '../../../src/core/random.ts';
import { lostOf } from '../../helpers/clients/confirmed-writes.ts';
import { startStrictWriters } from '../../helpers/clients/strict-writers.ts';
import { trib } from '../../helpers/programs/run.ts';
import { type RunningProgram, startTrib } from '../../helpers/programs/running-program.ts';
import { startSupervisor } from '../../helpers/programs/supervisor.ts';
import { needs, type RealServer } from '../../helpers/servers/engines.ts';
import { startServers, until } from '../../helpers/servers/servers.ts';

const seeds = process.env['TRIB_RESTART_SEEDS']?.split(',').map(Number) ?? [];

interface Scene {
  /** Starts trib; after the first time, as `trib resume`. */
  start(): RunningProgram;
  /** Called while the command for the nth node runs, before that node stops. */
  beforeStop?: (count: number) => Promise<void>;
  changesPorts?: boolean;
}

async function upgrade(
  from: RealServer,
  to: RealServer,
  version: string,
  drive: (scene: Scene) => Promise<RunningProgram>,
): Promise<void> {
  const servers = await startServers(Array(6).fill(from), { nodeTimeoutMs: 3000 });
  onTestFinished(() => servers.stop());
  expect((await trib(['create', ...servers.addresses, '--replicas', '1', '--yes', '--wait'])).code).toBe(0);
  const ports = (): number[] => servers.nodes.map(({ port }) => port);
  const addresses = (): string =>
    ports()
      .map((port) => `127.0.0.1:${port}`)
      .join();
  const nodes = async (): Promise<{ id: string; masterId: string | null; version: string }[]> =>
    JSON.parse((await trib(['nodes', addresses(), '--json'])).stdout).nodes;
  const roles = new Map((await nodes()).map(({ id, masterId }) => [id, masterId]));
  const { command, orders } = await startSupervisor(async ({ port }, count) => {
    await scene.beforeStop?.(count);
    const [newPort] = scene.changesPorts ? await freePorts(1, systemRandom) : [];
    await servers.restart(ports().indexOf(port), to, newPort);
  });
  let runs = 0;
  const scene: Scene = {
    start() {
      const program = startTrib([
        runs++ === 0 ? 'restart' : 'resume',
        addresses(),
        '-y',
        '--events',
        '--exec',
        command,
      ]);
      onTestFinished(() => program.signal('SIGKILL'));
      return program;
    },
  };
  // A tag for each shard.
  const stop = startStrictWriters(ports, ['a', 'b', 'c']);
  onTestFinished(async () => void (await stop()));
  const { code, stdout } = await (await drive(scene)).ended;
  const { acknowledged, errors, longestWaitMs } = await stop();
  if (seeds.length > 0)
    console.log(
      `${from} to ${to}: ${runs - 1} kills, ${acknowledged.size} writes, longest wait ${Math.round(longestWaitMs)} ms`,
    );

  expect(code, stdout.slice(-600)).toBe(0);
  expect(errors).toEqual([]);
  expect(acknowledged.size).toBeGreaterThan(100);
  expect(await lostOf(ports(), acknowledged)).toEqual([]);
  expect(orders.map(({ id }) => id).sort()).toEqual([...roles.keys()].sort());
  const after = await nodes();
  expect(new Map(after.map(({ id, masterId }) => [id, masterId]))).toEqual(roles);
  expect(after.map((node) => node.version.slice(0, 3))).toEqual(Array(6).fill(version));
  expect((await trib(['check', addresses()])).code).toBe(0);
}

function untilPrinted(program: RunningProgram, text: string): Promise<void> {
  return until(() => program.hasEnded || program.stdout.includes(text), text, 90_000);
}

async function killAndResume(program: RunningProgram, scene: Scene): Promise<RunningProgram> {
  program.signal('SIGKILL');
  return (await program.ended).code === null ? scene.start() : program;
}

for (const [from, to, version] of [
  ['redis-7.4', 'redis-8.8', '8.8'],
  ['valkey-8', 'valkey-9', '9.1'],
] as const) {
  describe(`trib restart from ${from} to ${to}`, needs(from, to), () => {
    it('follows nodes to new ports, and is resumed after kills during a command and a failover', () =>
      upgrade(from, to, version, async (scene) => {
        let isHeld = false;
        scene.changesPorts = true;
        scene.beforeStop = async (count) => {
          isHeld = count === 2;
          await until(() => !isHeld, 'the resumed run');
        };
        let program = scene.start();
        await until(() => isHeld, 'the second command');
        program = await killAndResume(program, scene);
        await untilPrinted(program, 'the command of an earlier run');
        isHeld = false;
        for (const text of ['is not a master yet', '"step":{"kind":"fail-back"']) {
          await untilPrinted(program, text);
          program = await killAndResume(program, scene);
        }
        return program;
      }));

    for (const seed of seeds) {
      it(`runs through, round ${seed}`, () => upgrade(from, to, version, async (scene) => scene.start()));

      it(`is killed at random times, seed ${seed}`, () =>
        upgrade(from, to, version, async (scene) => {
          const random = seededRandom(seed);
          let kills = 0;
          for (let program = scene.start(); ; program = await killAndResume(program, scene)) {
            await untilPrinted(program, 'step-started');
            // Later runs get longer, since each first checks the nodes that are done.
            await setTimeout(random.below(2000 + 200 * kills));
            if (program.hasEnded || program.stdout.includes('"index":8')) return program;
            expect(++kills, `no progress: ${program.stdout.slice(-1500)}`).toBeLessThan(25);
          }
        }));
    }
  });
}
