/** What the tests of output-reference.*test.ts share. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const root = resolve(import.meta.dirname, '../..');
const page = readFileSync(join(root, 'docs/reference/output.md'), 'utf8');
export const [documents = '', nodes = '', events = ''] = page.split(/^## /m).slice(1);

export function codeWords(text: string): Set<string> {
  return new Set([...text.matchAll(/`([\w-]+)`/g)].map(([, word = '']) => word));
}

/** The fields of each event type in docs/reference/output.md. */
export const documented = new Map(
  [...events.matchAll(/^\| `([\w-]+)` \|(.*)\|$/gm)].map(([, type = '', row = '']) => [type, codeWords(row)]),
);
