/** Finds the folder of src/ that a file is in, and the role of a file of an operation. */
import { relative, resolve } from 'node:path';

export const src = resolve(import.meta.dirname, '../../src');

export function folderOf(file: string): string {
  return relative(src, file).split('/')[0] as string;
}

/** An operation plans in `plan*.ts` and runs in `run*`; its other files serve the terminal, as those of cli/ do. */
export function roleOf(file: string): 'plan' | 'run' | 'terminal' | undefined {
  const [folder, , name = ''] = relative(src, file).split('/');
  if (folder !== 'operations') return folder === 'cli' ? 'terminal' : undefined;
  if (name.startsWith('plan')) return 'plan';
  return name.startsWith('run') ? 'run' : 'terminal';
}
