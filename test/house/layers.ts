/** Finds the layer of a source file: its folder, except in steps/ and operations/, which each have files of several. */
import { relative, resolve } from 'node:path';

export const src = resolve(import.meta.dirname, '../../src');

/** The first match counts. */
const layersByName: readonly (readonly [RegExp, string])[] = [
  [/^steps\/(?:[^/]+|[^/]+\/plan[^/]*)$/, 'plan'],
  [/^library\.ts$/, 'index.ts'],
  [/^(?:steps|engine)\//, 'execute'],
  [/^operations\/(?:index|[^/]+\/command)\.ts$/, 'commands'],
  [/^operations\/[^/]+\/plan[^/]*$/, 'plan'],
  [/^operations\/[^/]+\/run[^/]*$/, 'execute'],
  [/^operations\//, 'cli'],
];

export function layerOf(file: string): string {
  const name = relative(src, file);
  return layersByName.find(([pattern]) => pattern.test(name))?.[1] ?? (name.split('/')[0] as string);
}
