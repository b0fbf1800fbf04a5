import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { trib } from '../../helpers/programs/run.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { trySeed } from '../../sim/world/seeds.ts';
import { crashes, crashMove, type Killer, moves, titles } from './crashes.ts';

for (const [seed, title] of titles.entries())
  it(`A cluster recovers with all keys if trib is killed during ${title}`, () => trySeed(crashes, seed));

/** Counts the commands of a real process. */
const killer: Killer = async (words, env, limit) => {
  const dir = tempDir();
  const CRASH_COUNT = join(dir, 'count');
  const NODE_OPTIONS = `--import ${join(import.meta.dirname, '../../helpers/faults/crash-after.mjs')}`;
  const ran = await trib(words, { env: { ...env, NODE_OPTIONS, CRASH_COUNT, CRASH_AFTER: String(limit) } });
  return { ...ran, sent: ran.code === null ? limit : Number(readFileSync(CRASH_COUNT, 'utf8')) };
};

// Each family has an atomic migration of its own. The replicas of Valkey copy open slots, and may keep them.
const lines = { ...moves, 'atomic reshard': `${moves.reshard} --engine atomic` };
for (const [engine, replicas, name, recovery] of [
  ['redis-8.8', 0, 'atomic reshard', 'resume'],
  ['valkey-8', 1, 'reshard', 'fix'],
  ['valkey-9', 1, 'reshard by MIGRATE', 'resume'],
  ['valkey-9', 1, 'atomic reshard', 'fix'],
] as const)
  it(`trib ${recovery} leaves a healthy cluster of ${engine} after a killed ${name}`, needs(engine), () =>
    crashMove(lines[name], recovery, { engine, replicas, killer, points: [1 / 8, 3 / 8, 5 / 8, 7 / 8] }),
  );
