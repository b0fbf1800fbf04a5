/** The command line of the recipe for Compose in docs/ci.md. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';

const page = readFileSync(join(import.meta.dirname, '../../../docs/ci.md'), 'utf8');
const recipes = [...page.matchAll(/```yaml\n(.*?)```/gs)].flatMap(([, text = '']) =>
  parseAllDocuments(text).map((document) => document.toJS()),
);
export const line: string = recipes.find(({ services }) => services?.cluster).services.cluster.command;
