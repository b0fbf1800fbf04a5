/** A master without a replica has returned empty, and `trib fix` has given its slots to the others. */
import { expect, it } from 'vitest';
import type { NextCommand } from '../../../src/core/next.ts';
import { Scene } from '../repeats/scene.ts';
import { simulate } from '../world/world.ts';

it.each(['redis-7.0', 'valkey-8.1'] as const)(
  'replace-node with its address advises commands that work on %s',
  (version) =>
    simulate(1, async (world) => {
      const line = { layout: '0:5448 1:5448 2:5448 3:40', words: '{4}' };
      await using scene = await Scene.start(world, line, version);
      const { id } = scene.node(3);
      await scene.node(3).crash();
      await world.sleep(6000);
      await scene.node(3).boot({ without: 'all files' });
      await world.sleep(3000);
      expect(await scene.start('fix {0},{3} --fix-with-unreachable-masters').exited).toMatchObject({
        code: 0,
      });

      const { stdout } = await scene.start('replace-node {0} {3} {4} --json').exited;
      const next: NextCommand[] = JSON.parse(stdout).error.next;
      for (const { command } of next.filter(({ alternative }) => !alternative)) {
        const words = command.slice(1).filter((word) => word !== '--yes');
        const { code, stdout, stderr } = await scene.start(words.join(' ')).exited;
        expect(code, stdout + stderr).toBe(0);
      }
      expect(scene.cluster.members).toContain(scene.node(4));
      expect(scene.cluster.knowersOf(id)).toEqual([]);
    }),
);
