/** What the tests of vector-sets.*test.ts share. */

import { beforeEach } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { type Standalone, type StandaloneEngine, startLoaded } from '../../helpers/servers/standalone.ts';

export let dir = '';

export const start = (engine: StandaloneEngine, ...directives: string[]): Promise<Standalone> =>
  startLoaded(engine, '--repl-diskless-sync-delay', '0', ...directives);

export function useSetUp(): void {
  beforeEach(() => {
    dir = tempDir();
  });
}
