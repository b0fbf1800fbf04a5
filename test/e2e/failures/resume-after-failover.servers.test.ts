import { afterEach, expect, it } from 'vitest';
import { anyPort, linesAt, type Scene, startScene } from '../../helpers/faults/plans-under-failover.ts';
import { signalled, trib } from '../../helpers/programs/run.ts';
import { byDefault, describeOn } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';

let scene: Scene | undefined;
afterEach(async () => {
  await scene?.live.stop();
  scene = undefined;
});

// With MIGRATE only Valkey differs: its replicas copy open slots.
describeOn(byDefault('redis-server', 'valkey-9'), (engine) => {
  it('trib resume continues with the replica of a master that failed after trib was killed', async () => {
    scene = await startScene(engine);
    const { live, masters, kill, finish } = scene;
    const [source, , target] = masters;
    if (source === undefined || target === undefined) throw new Error('no masters');
    const seed = `127.0.0.1:${source.port}`;
    const words = ['drain', seed, source.id, '--yes', '--engine', 'migrate', '--events'];
    const moved = (stdout: string): number => stdout.split('"slot-moved"').length - 1;
    const killed = await signalled(words, 'SIGKILL', (stdout) => moved(stdout) > 1000);
    expect(killed.code).toBeNull();
    await kill(source);
    const witness = await anyPort(live);
    const isReplaced = async (): Promise<boolean> => {
      const replicas = (await linesAt(witness)).filter(
        ({ port }) => !masters.some((one) => one.port === port),
      );
      return replicas.some(({ slots }) => slots.length > 0);
    };
    await until(isReplaced, 'the failover');
    const resumed = await trib(['resume', seed, '--yes']);
    expect([resumed.code, resumed.stderr]).toEqual([0, '']);
    expect(resumed.stdout).toContain(`${seed} failed over to 127.0.0.1:`);
    expect(await finish()).toEqual({ lostWrites: [], lost: 0, wrong: 0 });
    expect((await linesAt(witness)).filter(({ slots }) => slots.length > 0)).toHaveLength(2);
  });
});
