/** Reads the configuration file of a server that runs on this machine. */

import { readFileSync, type Stats, statSync } from 'node:fs';
import { unlessSystemError } from '../core/expected-errors.ts';
import { splitArgs } from '../protocol/resp/split-args.ts';

const maxFileBytes = 2 ** 20;

export interface ConfigFile {
  readonly stats: Stats;
  /** Each line in latin1, with its words. The first of them is in lower case. */
  readonly lines: readonly { readonly text: string; readonly words: readonly string[] }[];
}

/** Undefined if it cannot be read. The server has named the path, so here it can be anything, such as a device that never ends. */
export function readConfigFile(path: string): ConfigFile | undefined {
  return unlessSystemError(() => {
    const stats = statSync(path);
    if (!stats.isFile() || stats.size > maxFileBytes) return undefined;
    const lines = readFileSync(path, 'latin1')
      .split('\n')
      .map((text) => {
        const [name = '', ...values] = splitArgs(text) ?? [];
        return { text, words: [name.toLowerCase(), ...values] };
      });
    return { stats, lines };
  });
}

/** The first value of each line with a directive that passes the test. */
export function valuesIn(file: ConfigFile | undefined, isWanted: (name: string) => boolean): string[] {
  return (file?.lines ?? []).flatMap(({ words: [name = '', value = ''] }) =>
    !name.startsWith('#') && isWanted(name) ? value : [],
  );
}

/** True if this process may change the file and its mode. */
export function isOwnFile(file: ConfigFile | undefined): boolean {
  return file !== undefined && [0, file.stats.uid].includes(process.getuid?.() ?? file.stats.uid);
}
