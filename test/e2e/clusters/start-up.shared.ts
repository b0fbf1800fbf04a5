/** The command line of examples/compose.yaml. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

const recipe = readFileSync(join(import.meta.dirname, '../../../examples/compose.yaml'), 'utf8');
export const line: string = parse(recipe).services.cluster.command;
