/** Reads the topology file that a command line names. */
import { existsSync } from 'node:fs';
import { isStandardInput, nameOfFile, readNamedFile } from '../../cli/named-file.ts';
import type { Layout } from '../../cluster/layout.ts';
import { parseTopologyFile } from './file.ts';

/** True if the argument is a topology file instead of addresses. No address ends in .yaml or .yml. */
export function isTopologyFile(words: readonly string[]): boolean {
  const [word, ...others] = words;
  if (word === undefined || others.length > 0) return false;
  return isStandardInput(word) || /\.ya?ml$/i.test(word) || (!/:\d+$|^\d+$/.test(word) && existsSync(word));
}

/** Throws a TribError ("usage"). */
export async function layoutIn(file: string): Promise<Layout> {
  return parseTopologyFile(await readNamedFile(file), nameOfFile(file));
}
