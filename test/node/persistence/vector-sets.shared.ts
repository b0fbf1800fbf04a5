/** What the tests of vector-sets.*test.ts share. */

import { beforeEach } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import type { TestEngine } from '../../helpers/servers/engines.ts';
import { type Standalone, startLoaded } from '../../helpers/servers/standalone.ts';

export let dir = '';

export const start = (engine: TestEngine, ...directives: string[]): Promise<Standalone> =>
  startLoaded(engine, '--repl-diskless-sync-delay', '0', ...directives);

export function useSetUp(): void {
  beforeEach(() => {
    dir = tempDir();
  });
}
