/** Lists the files of src/, with their folders and imports. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

export const src = resolve(import.meta.dirname, '../../src');

export const files = readdirSync(src, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts'))
  .map((name) => join(src, name));

/** With forward slashes on every system. */
export function nameOf(file: string, folder = src): string {
  return relative(folder, file).replaceAll('\\', '/');
}

export function folderOf(file: string): string {
  return nameOf(file).split('/')[0] as string;
}

export function importsOf(file: string): string[] {
  const found = readFileSync(file, 'utf8').matchAll(/(?:\bfrom\s+|\bimport\s*\(\s*|^import\s+)'([^']+)'/gm);
  return Array.from(found, ([, specifier = '']) => specifier);
}

/** The entry points of the library, the run.ts of each operation, and what they import outside cli/. */
export const library = new Set(
  files.filter((file) => /^(testing\/)?index\.ts$|\/run\.ts$/.test(nameOf(file))),
);
// The loop also visits what it adds to the set.
for (const file of library) {
  const targets = importsOf(file).flatMap((one) => (one.startsWith('.') ? resolve(dirname(file), one) : []));
  for (const target of targets) if (folderOf(target) !== 'cli') library.add(target);
}

export function servesTerminal(file: string): boolean {
  return ['cli', 'operations'].includes(folderOf(file)) && !library.has(file);
}
