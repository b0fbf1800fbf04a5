/** Lists the files that each tier loads. The tags of a test then decide whether it runs there (needs.ts). */
import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';

const root = join(import.meta.dirname, '../..');

/** Tests of pure code. */
export const unitFiles = ['test/{cluster,core,house,plan,sentinel,sim}/**/*.test.ts'];

/** True if the file calls `needs`, or a helper that does. The runner fails a file with tags that this misses. */
export function hasNeeds(path: string): boolean {
  return /\b(?:needs|describeOn|describeOnRedis7|describePlaces|testPage)\b[(<]/.test(
    readFileSync(path, 'utf8'),
  );
}

export function filesWithNeeds(): string[] {
  return readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .map((name) => `test/${name.replaceAll(sep, '/')}`)
    .filter((name) => name.endsWith('.test.ts') && hasNeeds(join(root, name)));
}
