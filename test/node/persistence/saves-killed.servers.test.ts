import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { seededRandom, systemRandom } from '../../../src/core/random.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { keysOfRdb } from '../../helpers/data/rdb-file.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { nodeReady, runNode } from '../../helpers/servers/node-process.ts';
import { freePort, until } from '../../helpers/servers/servers.ts';

/** `npm run test:long -- kills` runs 200 rounds; otherwise only a few. */
const rounds = process.env['TRIB_KILLS'] === 'all' ? 200 : 8;
const seed = Number(process.env['TRIB_SEED'] ?? systemRandom.below(1_000_000));
const KEYS = 400;
const filler = 'incompressible '.repeat(60);

/** Overwrites all keys in one command, so that every consistent snapshot has a single generation. */
const writeAll = (generation: number): string[] => [
  'MSET',
  ...Array.from({ length: KEYS }, (_, n) => [`key${n}`, `${generation} ${filler}`]).flat(),
];

describe(`a node killed during a save (seed ${seed})`, () => {
  it(`keeps a complete and consistent RDB file, old or new (${rounds} kills)`, async () => {
    const dir = tempDir();
    const random = seededRandom(seed);
    const port = await freePort();
    const argv = ['--port', String(port), '--bind', '127.0.0.1', '--dir', dir, '--save', ''];
    let generation = 0;
    let saved = 0;
    let killedWhileSaving = 0;
    // Some of the kills must hit a running save; on a busy machine the first ones may all miss it.
    for (let round = 0; round < rounds || (killedWhileSaving === 0 && round < 100); round++) {
      const node = runNode([...argv, '--rdb-key-save-delay', String(random.below(400))]);
      try {
        await nodeReady(node);
        using client = await RawConnection.open(port);
        const shown = await client.call('GET', 'key0');
        if (saved > 0) expect(Number(String(shown).split(' ')[0])).toBeGreaterThanOrEqual(saved);
        await client.text(...writeAll(++generation));
        await client.text('SAVE');
        saved = generation;
        // Save and write continuously until the kill.
        const endAtMs = performance.now() + random.below(400);
        const foreground = random.below(3) === 0;
        while (performance.now() < endAtMs) {
          await client.text(...writeAll(++generation));
          await client.call(foreground ? 'SAVE' : 'BGSAVE');
        }
        const saving = foreground ? client.call('SAVE').catch(() => undefined) : undefined;
        node.child.kill('SIGKILL');
        await saving;
      } finally {
        node.child.kill('SIGKILL');
        await node.ended;
      }
      const temp = readdirSync(dir).some((name) => name.startsWith('temp-'));
      if (temp) killedWhileSaving++;
      expect(existsSync(join(dir, 'dump.rdb'))).toBe(true);
      const generations = new Set(
        [...keysOfRdb(join(dir, 'dump.rdb')).values()].map((value) => Number(String(value).split(' ')[0])),
      );
      expect(generations.size).toBe(1);
      const [found = 0] = generations;
      expect(found).toBeGreaterThanOrEqual(saved);
      expect(found).toBeLessThanOrEqual(generation);
      // The writer process outlives the node. It must exit without touching dump.rdb.
      await until(
        () => readdirSync(dir).filter((name) => name !== `temp-${node.child.pid}.rdb`).length <= 1,
        'the end of the writing process',
      );
      rmSync(join(dir, `temp-${node.child.pid}.rdb`), { force: true });
      expect(new Set(keysOfRdb(join(dir, 'dump.rdb')).values()).size).toBe(1);
    }
    expect(killedWhileSaving).toBeGreaterThan(0);
  }, 600_000);
});
